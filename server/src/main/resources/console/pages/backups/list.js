import { html } from "lit";
import { bytes, count, relative, time } from "../../core/format.js";
import { prose, userText } from "../../core/text.js";
import { badge, table } from "../../core/widgets.js";

/** @import { DescribeBackupsResponseJson, ListedBackupJson, ListedBackupsJson } from "#proto/backup_pb.js" */

/** @param {DescribeBackupsResponseJson} backups */
export function listView({ nodeId, target = "", onDuty, listed }) {
  const where = html`<p>
    <code>${userText(target, 1_024)}</code>${target.includes("://") ? "" : html`, a folder on ${userText(nodeId)}`}
  </p>`;
  if (!onDuty)
    return html`${where}
      <p class="empty">The list appears when a node runs the schedule.</p>`;
  if (!listed)
    return html`${where}
      <p class="empty">The target has not answered yet. If this lasts, check that the node reaches it.</p>`;
  if (listed.error)
    return html`${where}
      <p class="empty">The target cannot be listed; the reason is above.</p>`;
  return html`${where}${backupsTable(listed)}`;
}

/** @param {ListedBackupsJson} listed */
function backupsTable({ backups = [], total = 0, timeMs }) {
  /** @param {(backup: ListedBackupJson) => unknown} cell */
  const ifReadable = (cell) => (/** @type {ListedBackupJson} */ backup) => (backup.error ? undefined : cell(backup));
  return html`${table({
      label: "Backups",
      rows: backups,
      key: (backup) => backup.backupId,
      columns: [
        { title: "Time", kind: "wide", cell: when },
        { title: "Id", cell: (backup) => html`<code>${userText(backup.backupId)}</code>` },
        { title: "Partitions", kind: "number", cell: ifReadable((backup) => count(backup.partitions)) },
        { title: "Size", kind: "number", cell: ifReadable((backup) => bytes(backup.bytes)) },
        { title: "Newly sent", kind: "number", cell: ifReadable((backup) => bytes(backup.bytesSent)) },
      ],
      empty: "The target has no backups yet.",
    })}
    <p class="muted">
      Listed ${relative(timeMs)}.
      ${total > backups.length ? html`These are the newest of ${count(total)}; <code>tideline backup list</code> shows all.` : undefined}
      Check them with <code>tideline backup verify</code>, and bring data back with <code>tideline restore</code>.
    </p>`;
}

/** @param {ListedBackupJson} backup */
function when({ timeMs, error }) {
  if (error) return html`${badge("bad", "unreadable")} ${prose(error)}`;
  return html`${time(timeMs)} <span class="muted">${relative(timeMs)}</span>`;
}
