import { html } from "lit";
import { call } from "../../core/api.js";
import { confirm } from "../../core/confirm.js";
import { Page } from "../../core/element.js";
import { Query } from "../../core/query.js";
import { may } from "../../core/rights.js";
import { userText } from "../../core/text.js";
import { card, heading } from "../../core/widgets.js";
import { listView } from "./list.js";
import { archiveView, howToSetATarget, progressView, scheduleView, verdict } from "./status.js";

/** @import { DescribeBackupsResponseJson } from "#proto/backup_pb.js" */

const POLL_MS = 5_000;

export class BackupsPage extends Page {
  #backups = new Query(this, {
    load: (signal) => call("BackupService", "DescribeBackups", {}, { signal }),
    everyMs: POLL_MS,
  });

  /** @override */
  render() {
    return html`${heading("Backups", "Whether this cluster is backed up, and to where.", this.#button())}
    ${this.#backups.render(view)}`;
  }

  #button() {
    const backups = this.#backups.value;
    if (!backups?.target) return undefined;
    if (!may(this.caller, "RIGHT_OPERATE")) {
      return html`<p class="muted">Starting a backup needs the permission <code>operate</code>.</p>`;
    }
    const start = () => (backups.running ? undefined : this.#start(backups));
    return html`<button type="button" class="primary" aria-disabled=${Boolean(backups.running)} @click=${start}>
      Back up now
    </button>`;
  }

  /** @param {DescribeBackupsResponseJson} backups */
  async #start({ nodeId, target }) {
    const started = await confirm({
      title: "Back up now",
      body: html`<p>
          ${userText(nodeId)} copies all stores and accounts to <code>${userText(target)}</code>. It sends only what is
          not there yet.
        </p>
        <p>The cluster keeps serving, and the backup goes on if you close this page.</p>`,
      action: "Start backup",
      run: () => call("BackupService", "StartBackup", {}),
    });
    if (started) this.#backups.reload();
  }
}

/** @param {DescribeBackupsResponseJson} backups */
function view(backups) {
  if (!backups.target) return html`${verdict(backups)} ${card("Set a target", howToSetATarget())}`;
  return html`${verdict(backups)}
    ${backups.running ? card("A backup is running", progressView(backups.running)) : undefined}
    <div class="columns">
      ${card("Schedule", scheduleView(backups))} ${card("Archive of the log", archiveView(backups))}
    </div>
    ${card("Backups at the target", listView(backups))}`;
}
