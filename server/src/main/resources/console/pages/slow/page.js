import { Page } from "../../core/element.js";
import { heading } from "../../core/widgets.js";

export class SlowPage extends Page {
  /** @override */
  render() {
    return heading("Slow", "This page is not built yet.");
  }
}
