/**
 * The envelope in which a stanza is routed, and the frames that carry it to another node over the node bus. This is
 * the lowest of the routing packages.
 */
@NullMarked
package org.trestle.xmpp.route.bus;

import org.jspecify.annotations.NullMarked;
