/**
 * The queues between the event loops and the replicated log: commits on their way to the log, and stanzas on their way
 * from it. This package imports no other endpoint class.
 */
@NullMarked
package org.trestle.xmpp.endpoint.batch;

import org.jspecify.annotations.NullMarked;
