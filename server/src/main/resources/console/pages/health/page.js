import { Page } from "../../core/element.js";
import { heading } from "../../core/widgets.js";

export class HealthPage extends Page {
  /** @override */
  render() {
    return heading("Health", "This page is not built yet.");
  }
}
