/**
 * Broadcast presence between local accounts. Every node knows the presence of each session that has subscribers, and derives
 * its recipients from the subscriptions. No node stores which session has seen which presence.
 */
@NullMarked
package org.trestle.xmpp.route.presence;

import org.jspecify.annotations.NullMarked;
