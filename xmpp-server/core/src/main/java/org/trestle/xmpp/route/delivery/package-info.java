/**
 * The last step of routing: delivery to a local endpoint or to another node, buffering during a failover, bounces, and
 * unavailable presence on behalf of ended sessions. Of the routing packages, it imports only route.bus.
 */
@NullMarked
package org.trestle.xmpp.route.delivery;

import org.jspecify.annotations.NullMarked;
