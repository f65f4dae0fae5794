import { Page } from "../../core/element.js";
import { heading } from "../../core/widgets.js";

export class HeatPage extends Page {
  /** @override */
  render() {
    return heading("Heat", "This page is not built yet.");
  }
}
