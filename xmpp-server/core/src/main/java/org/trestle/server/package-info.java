/**
 * Assembles the XMPP server: builds the sessions, components, router and features in order, opens the listeners, and
 * closes all streams when the node loses its quorum. This package imports the rest of {@code org.trestle.xmpp}, and
 * none of those packages imports it.
 */
@NullMarked
package org.trestle.server;

import org.jspecify.annotations.NullMarked;
