/**
 * Changes to rooms that no occupant requests: removal of stale occupants and ended rooms, memory reclamation, cleanup
 * after account deletion, backup and rollback, and the operator commands.
 *
 * <p>Of the room packages, it may import only {@code muc.model}, {@code muc.store} and {@code muc.protocol}.
 */
@NullMarked
package org.trestle.feature.muc.maintenance;

import org.jspecify.annotations.NullMarked;
