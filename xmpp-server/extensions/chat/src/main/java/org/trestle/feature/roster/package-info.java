/**
 * Implements rosters, subscriptions and presence broadcast (RFC 6121 2 to 4). It computes an account's replicated
 * roster after each change, pushes the change, and decides who receives, probes and may see presence.
 */
@NullMarked
package org.trestle.feature.roster;

import org.jspecify.annotations.NullMarked;
