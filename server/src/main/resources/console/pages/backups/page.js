import { Page } from "../../core/element.js";
import { heading } from "../../core/widgets.js";

export class BackupsPage extends Page {
  /** @override */
  render() {
    return heading("Backups", "This page is not built yet.");
  }
}
