/**
 * The console's files, and what browsers may do with them. It knows nothing of HTTP's server. The
 * pages are among the resources, in {@code console/}.
 *
 * <h2>Why the console is a client of the public API</h2>
 *
 * <p><b>Context.</b> A console shows content and changes the cluster. Private routes would need
 * their own permissions and audit.
 *
 * <p><b>Choice.</b> Each node serves ES modules as they are written, with Lit and uPlot from
 * WebJars. They call the HTTP API. Judgements, such as health and delivery, are RPCs that the
 * command line also uses. A session needs a cookie and a header. Browsers send cookies to every
 * port of a host, so the cookie alone is useless.
 *
 * <p><b>Alternatives.</b>
 *
 * <ul>
 *   <li><em>A bundler:</em> the build would need Node.js.
 *   <li><em>Pages rendered by the node:</em> a template engine, and poor at live charts.
 *   <li><em>History on the catalog's leader:</em> each election would lose it.
 * </ul>
 *
 * <p><b>Consequences.</b> The scripts have their types in JSDoc comments. A restart loses that
 * node's sessions and history.
 *
 * <h2>What the pages show</h2>
 *
 * <p>The live tail keeps the newest 50 entries, so it skips some in a flood. It pauses in a hidden
 * tab, and notices an edit or recall only if that was announced.
 *
 * <p>The <b>Sender</b> filter needs an index of delivery's sender field, or in other stores of
 * {@code sender}, {@code from}, {@code author}, {@code user} or {@code role}.
 *
 * <p>The charts count reads, writes and searches, but no tails or administrative calls. A batch is
 * one call, and so is a forwarded call. Latencies are estimated from buckets. Errors by reason
 * leave out refused credentials and single items of a batch.
 *
 * <h2>Limits of sessions</h2>
 *
 * <p>An account has at most 32 sessions on a node; one more ends its oldest. After ten failures, an
 * address gets one attempt a second. Each existing token counts separately.
 */
@NullMarked
package io.tideline.server.console;

import org.jspecify.annotations.NullMarked;
