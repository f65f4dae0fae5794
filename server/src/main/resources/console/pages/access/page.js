import { Page } from "../../core/element.js";
import { heading } from "../../core/widgets.js";

export class AccessPage extends Page {
  /** @override */
  render() {
    return heading("Access", "This page is not built yet.");
  }
}
