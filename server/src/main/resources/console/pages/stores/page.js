import { Page } from "../../core/element.js";
import { heading } from "../../core/widgets.js";

export class StoresPage extends Page {
  /** @override */
  render() {
    return heading("Stores", "This page is not built yet.");
  }
}
