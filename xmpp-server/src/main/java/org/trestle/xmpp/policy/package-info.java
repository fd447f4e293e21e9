/**
 * The settings, limits and priorities that govern sessions and routing: the local domains, the cluster-wide settings,
 * the memory limits, and how far each peer is trusted. This package contains no connection state, and imports neither
 * endpoint nor session.
 */
@NullMarked
package org.trestle.xmpp.policy;

import org.jspecify.annotations.NullMarked;
