/**
 * The deterministic state machine that all nodes replicate: tables, the session directory, members and node epochs,
 * with the views that the rest of a node reads. It decides which node owns a JID and whose epoch has ended, and uses
 * neither clock nor network. Imports `api` and `log`.
 */
@NullMarked
package org.trestle.cluster.state;

import org.jspecify.annotations.NullMarked;
