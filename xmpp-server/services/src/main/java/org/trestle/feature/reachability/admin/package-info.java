/**
 * The evidence that the cluster is reachable from outside: recent traffic from outside addresses, and the reports of the
 * outside probe, the browser's relay check and the participants of calls.
 * Each node keeps its evidence in memory, and the doctor combines it.
 */
@NullMarked
package org.trestle.feature.reachability.admin;

import org.jspecify.annotations.NullMarked;
