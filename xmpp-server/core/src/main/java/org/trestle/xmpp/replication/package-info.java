/**
 * Session replication and failover. Each node replicates its resumable sessions to a standby node, so that clients can
 * resume them on any node after a failure. {@link org.trestle.xmpp.replication.FailoverCoordinator} describes the
 * sequence. This package implements interfaces of the {@code session} and {@code sm} packages, and only the
 * {@code server} package imports it.
 */
@NullMarked
package org.trestle.xmpp.replication;

import org.jspecify.annotations.NullMarked;
