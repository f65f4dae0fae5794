import { html } from "lit";
import { bytes, count, counted, duration, relative, time } from "../../core/format.js";
import { prose, userText } from "../../core/text.js";
import { badge, facts, notice } from "../../core/widgets.js";

/** @import { CreateBackupResponseJson, DescribeBackupsResponseJson } from "#proto/backup_pb.js" */
/** @import { Tone } from "../../core/widgets.js" */

const STORES_NAMED_MAX = 20;

/** @param {DescribeBackupsResponseJson} backups */
export function verdict(backups) {
  const { lastBackupMs, silentNodeIds, storesNotInBackup, archive } = backups;
  const problems = problemsOf(backups);
  const [tone, title] = judge(backups, problems.length > 0);
  const last = `The last backup is of ${time(lastBackupMs)}, ${relative(lastBackupMs)}.`;
  return html`${notice(
    tone,
    html`<p><strong>${title}</strong> ${lastBackupMs ? last : undefined}</p>
      ${missingStores(storesNotInBackup)}
      ${storesNotInBackup && archive ? html`<p>Until the next one, newer stores rely on the archive of the log.</p>` : undefined}
      ${problems.map((problem) => html`<p>${prose(problem.charAt(0).toUpperCase() + problem.slice(1))}</p>`)}`,
  )}
  ${silentNodeIds ? notice("warn", html`<p>These nodes did not answer: ${userText(silentNodeIds.join(", "))}.</p>`) : undefined}`;
}

/**
 * Follows a sentence about the last backup.
 *
 * @param {string[]} names
 */
export function missingStores(names = []) {
  if (!names.length) return undefined;
  const named = names.slice(0, STORES_NAMED_MAX).map((name, i) => html`${i ? ", " : ""}${userText(name)}`);
  const more = names.length > named.length ? ` and ${count(names.length - named.length)} more` : "";
  return html`<p>It lacks ${counted(names.length, "store")}: ${named}${more}.</p>`;
}

/** @param {DescribeBackupsResponseJson} backups */
function problemsOf({ warnings = [], lastFailure, listed }) {
  const problems = [...warnings];
  if (lastFailure && !warnings.some((warning) => warning.includes(lastFailure))) {
    problems.push(`The last attempt failed: ${lastFailure}`);
  }
  if (listed?.error && !problems.some((problem) => problem.includes(listed.error ?? ""))) {
    problems.push(`The target cannot be listed: ${listed.error}`);
  }
  return problems;
}

/**
 * @param {DescribeBackupsResponseJson} backups
 * @param {boolean} hasProblems
 * @returns {[Tone, string]}
 */
function judge({ lastBackupMs, target, onDuty, intervalMs, listed, silentNodeIds, storesNotInBackup }, hasProblems) {
  if (hasProblems) return ["bad", "Backups need attention."];
  if (!lastBackupMs) return ["warn", "This cluster has no backup yet."];
  if (!onDuty && silentNodeIds) return ["warn", "No node that answers runs the schedule."];
  if (!target || !intervalMs) return ["warn", "No backups are scheduled."];
  if (!onDuty) return ["warn", "No node runs the schedule at the moment."];
  if (!listed) return ["warn", "The target has not answered yet."];
  if (!listed.backups?.some((backup) => !backup.error)) return ["warn", "The target has no usable backup."];
  if (listed.backups[0]?.error) return ["warn", "The newest backup at the target cannot be read."];
  if (storesNotInBackup) return ["warn", "Not all stores are in the last backup."];
  return ["good", "This cluster is backed up."];
}

/** @param {CreateBackupResponseJson} running */
export function progressView({ nodeId, partitions = 0, partitionsDone = 0, bytes: all, bytesDone, bytesSent }) {
  const share = Number(all) > 0 ? Math.min(1, Number(bytesDone ?? 0) / Number(all)) : 0;
  return html`<progress
      aria-label="Progress of the backup"
      .value=${share}
      .style=${"width: 100%; accent-color: var(--accent)"}
    ></progress>
    ${facts([
      ["Node", userText(nodeId)],
      ["Partitions", partitions ? `${count(partitionsDone)} of ${count(partitions)}` : "not begun"],
      ["At the target", `${bytes(bytesDone)} of about ${bytes(all)}`],
      ["Sent", bytes(bytesSent)],
    ])}`;
}

/** @param {DescribeBackupsResponseJson} backups */
export function scheduleView({ nodeId, onDuty, intervalMs, nextBackupMs, keepMs, keepCount, encrypted }) {
  if (!intervalMs) {
    return html`<p>The schedule is off, so backups are made only on request.</p>
      <p class="muted">Set <code>backup.interval_ms: 1d</code>, and run <code>tideline config reload</code>.</p>`;
  }
  const next = Number(nextBackupMs) > Date.now() ? `${relative(nextBackupMs)}, at ${time(nextBackupMs)}` : "due now";
  return facts([
    ["Every", duration(intervalMs)],
    ["Next", onDuty ? next : "unknown"],
    ["Run by", onDuty ? userText(nodeId) : "no node"],
    ["Kept", keepMs ? `${duration(keepMs)}; at least ${count(keepCount)}` : "for ever"],
    ["Encrypted", encrypted ? "yes" : "no"],
  ]);
}

/** @param {DescribeBackupsResponseJson} backups */
export function archiveView({ archive, onDuty }) {
  if (!onDuty) return html`<p>No node that answers archives the log at the moment.</p>`;
  if (!archive) {
    return html`<p>The archive is off, so a restore loses all writes since the last backup.</p>
      <p class="muted">
        With <code>backup.archive: true</code>, you can also restore the times between and after backups.
      </p>`;
  }
  const gaps = archive.gaps ? counted(archive.gaps, "gap") : "none";
  return facts([
    ["Complete through", archive.completeThroughMs ? time(archive.completeThroughMs) : "waits for a backup"],
    ["Lag", duration(archive.lagMs)],
    ["Gaps", archive.gapOpen ? badge("bad", `${gaps}, still open`) : gaps],
  ]);
}

export function howToSetATarget() {
  return html`<p>
      Replicas protect against lost disks. Backups also protect against mistakes, and against losing the cluster.
    </p>
    <p>
      1. Set <code>backup.target</code> in each node's configuration: a folder on another disk, or
      <code>s3://BUCKET/PREFIX</code>.
    </p>
    <p>
      2. Run <code>tideline config reload</code>. By default, one node then makes a backup at once, and one every day.
    </p>
    <p class="muted">For a single backup, run <code>tideline backup create --to FOLDER</code>.</p>`;
}
