import { Page } from "../../core/element.js";
import { heading } from "../../core/widgets.js";

export class TimelinesPage extends Page {
  /** @override */
  render() {
    return heading("Timelines", "This page is not built yet.");
  }
}
