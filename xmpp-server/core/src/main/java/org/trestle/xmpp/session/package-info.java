/**
 * Client sessions: their lifecycle, presence and attributes, and which {@code from} addresses a client may use. This
 * package defines the interfaces through which a session uses stream management and replication, and imports neither of
 * their implementations. It imports the {@code endpoint}, {@code policy} and {@code stream} packages, and never
 * {@code route} or a feature.
 */
@NullMarked
package org.trestle.xmpp.session;

import org.jspecify.annotations.NullMarked;
