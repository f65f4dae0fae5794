// The changes that an operator can make. Each says what will happen, and asks first.
import { html } from "lit";
import { call } from "../../core/api.js";
import { confirm } from "../../core/confirm.js";
import { counted } from "../../core/format.js";
import { parseIdentifier, schemaText } from "../../core/identifier.js";
import { go } from "../../core/router.js";
import { plain, prose, userText } from "../../core/text.js";

/** @import { NodeDescriptorJson, OperatorJson } from "#proto/admin_pb.js" */
/** @import { RangeJson } from "#proto/ranges_pb.js" */
/** @import { StoreJson } from "#proto/store_pb.js" */

/** A split first writes the partition's memory to disk, and ends with elections. */
const SPLIT_TIMEOUT_MS = 60_000;

export class Actions {
  #report;

  /** @param {(text: unknown, tone?: "good" | "warn") => void} report hears what a change has done */
  constructor(report) {
    this.#report = report;
  }

  /**
   * @param {StoreJson} store
   * @param {RangeJson} range
   */
  async split({ name, identifierSchema = [] }, { partitionId = "" }) {
    const address = location.hash;
    const parts = await confirm({
      title: `Split partition ${partitionId}?`,
      body: html`<p>
          Two partitions with new ids take its place, on the same nodes. No data is copied, and writers wait for about a
          second at most. A split cannot be cancelled.
        </p>
        <label class="field">
          First timeline of the second part (optional)
          <input name="point" placeholder=${plain(schemaText(identifierSchema))} />
        </label>
        <p class="muted">Leave it empty for halves of about equal size.</p>`,
      action: "Split",
      run: async ({ point }) => {
        const request = point ? { partitionId, splitPoint: parseIdentifier(point, identifierSchema) } : { partitionId };
        return call("AdminService", "SplitPartition", request, { timeoutMs: SPLIT_TIMEOUT_MS });
      },
    });
    if (!parts) return;
    const [left = "", right = ""] = [parts.left?.partitionId, parts.right?.partitionId];
    if (location.hash === address) go("stores", { store: name, partition: left });
    this.#report(`Partition ${partitionId} was split into ${left} and ${right}.`);
  }

  /**
   * @param {RangeJson} range
   * @param {NodeDescriptorJson[]} targets
   */
  async move({ partitionId = "", replicas = [] }, targets) {
    const moved = await confirm({
      title: `Move a replica of partition ${partitionId}?`,
      body: html`<p>
          The new node copies the partition while it serves, and then the old replica is deleted. You can cancel until
          the copy is complete. If balancing is on, it may move the replica again.
        </p>
        <div class="fields">${nodeField("From", "from", replicas)} ${nodeField("To", "to", targets)}</div>`,
      action: "Move",
      run: async ({ from = "", to = "" }) => {
        await call("AdminService", "MoveReplica", { partitionId, fromNodeId: from, toNodeId: to });
        return html`from ${userText(from)} to ${userText(to)}`;
      },
    });
    if (moved) this.#report(html`The move of partition ${partitionId} ${moved} has begun.`);
  }

  /** @param {OperatorJson} move */
  async cancelMove({ partitionId = "", cancel }) {
    const reply = await confirm({
      title: `Cancel the move of partition ${partitionId}?`,
      body: html`<p>If you do, ${prose(cancel)}.</p>`,
      action: "Give up the move",
      run: () => call("AdminService", "CancelMove", { partitionId }),
    });
    if (reply) this.#report(`The move of partition ${partitionId} was cancelled.`);
  }

  /**
   * @param {string} nodeId
   * @param {number} [replicas]
   */
  async drain(nodeId, replicas = 0) {
    const reply = await confirm({
      title: `Drain ${plain(nodeId)}?`,
      body: html`<p>
        The node has ${counted(replicas, "replica")}. The cluster moves its replicas to other nodes while they serve,
        and gives it no new ones. It stays a member, and you can undo the drain.
      </p>`,
      action: "Drain",
      run: () => call("AdminService", "DrainNode", { nodeId }),
    });
    if (!reply) return;
    const left = counted(reply.replicasLeft ?? 0, "replica");
    const blocked = reply.blocked?.slice(0, 5).map((reason) => html`<br />${prose(reason)}`);
    this.#report(html`The drain of ${userText(nodeId)} has begun, with ${left} to move.${blocked}`, blocked && "warn");
  }

  /** @param {string} nodeId */
  async undoDrain(nodeId) {
    const reply = await confirm({
      title: `Undo the drain of ${plain(nodeId)}?`,
      body: html`<p>The node may have replicas again. If balancing is on, the cluster moves a share back to it.</p>`,
      action: "Undo drain",
      run: () => call("AdminService", "DrainNode", { nodeId, undo: true }),
    });
    if (reply) this.#report(html`${userText(nodeId)} may have replicas again.`);
  }
}

/**
 * @param {string} label
 * @param {string} name
 * @param {{nodeId?: string}[]} nodes
 */
function nodeField(label, name, nodes) {
  return html`<label class="field">
    ${label}
    <select name=${name}>
      ${nodes.map(({ nodeId = "" }) => html`<option value=${nodeId}>${plain(nodeId)}</option>`)}
    </select>
  </label>`;
}
