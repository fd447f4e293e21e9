/**
 * Client sessions: their lifecycle, presence and attributes, and which {@code from} addresses a client may use. This
 * package defines the interfaces through which a session uses stream management and replication, and imports neither
 * of them. It imports endpoint, policy and stream, and never route or a feature.
 */
@NullMarked
package org.trestle.xmpp.session;

import org.jspecify.annotations.NullMarked;
