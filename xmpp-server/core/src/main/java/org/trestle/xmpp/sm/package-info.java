/**
 * Stream management (XEP-0198): the acknowledgement counters, the queue of unacknowledged stanzas, and resumption. This
 * package implements interfaces of the {@code session} package. It uses session replication only through interfaces of
 * its own, and never imports the {@code replication} package.
 */
@NullMarked
package org.trestle.xmpp.sm;

import org.jspecify.annotations.NullMarked;
