/**
 * The settings, limits and priorities that govern sessions and routing: the local domains, the cluster-wide settings,
 * the memory limits, and how far each peer is trusted. This package contains no connection state, and does not import
 * the {@code endpoint} or {@code session} packages.
 */
@NullMarked
package org.trestle.xmpp.policy;

import org.jspecify.annotations.NullMarked;
