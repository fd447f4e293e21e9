/**
 * Stream management (XEP-0198): the acknowledgement counters, the queue of unacknowledged stanzas, and resumption.
 * This package implements interfaces of session, and defines those through which it uses replication. It never imports
 * replication.
 */
@NullMarked
package org.trestle.xmpp.sm;

import org.jspecify.annotations.NullMarked;
