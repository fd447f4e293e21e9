/**
 * Handles the stanzas of XEP-0045. The handlers validate a request against the current state of the room, and produce a
 * reply or a change to commit. Other XEPs add requests through {@code RoomExtension}.
 *
 * <p>Of the room packages, it may import only {@code muc.model}, {@code muc.store}, {@code muc.commit} and
 * {@code muc.occupantid}.
 */
@NullMarked
package org.trestle.feature.muc.protocol;

import org.jspecify.annotations.NullMarked;
