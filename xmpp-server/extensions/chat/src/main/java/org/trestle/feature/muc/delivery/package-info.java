/**
 * Turns committed room events into stanzas, and passes them in batches to the event loops of local occupants and to the
 * session replicas that this node holds.
 *
 * <p>Of the room packages, it may import only {@code muc.model}, {@code muc.store} and {@code muc.occupantid}.
 */
@NullMarked
package org.trestle.feature.muc.delivery;

import org.jspecify.annotations.NullMarked;
