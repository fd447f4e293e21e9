/**
 * Duplicate detection after a failover: the values that identify a stanza, and the filter that a recipient keeps. This
 * package imports no other endpoint class.
 */
@NullMarked
package org.trestle.xmpp.endpoint.duplicate;

import org.jspecify.annotations.NullMarked;
