/**
 * Keeps the stanzas of one sender in order when some of them travel through the replicated log and others directly.
 * This package imports no other endpoint class.
 */
@NullMarked
package org.trestle.xmpp.endpoint.order;

import org.jspecify.annotations.NullMarked;
