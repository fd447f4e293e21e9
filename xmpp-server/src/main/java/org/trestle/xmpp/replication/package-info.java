/**
 * Session replication. Each node replicates its resumable sessions to a standby node, so that clients can resume them
 * on any node after a failure. This package imports session and the packages below it.
 */
@NullMarked
package org.trestle.xmpp.replication;

import org.jspecify.annotations.NullMarked;
