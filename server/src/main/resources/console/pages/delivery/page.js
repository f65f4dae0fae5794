import { Page } from "../../core/element.js";
import { heading } from "../../core/widgets.js";

export class DeliveryPage extends Page {
  /** @override */
  render() {
    return heading("Delivery", "This page is not built yet.");
  }
}
