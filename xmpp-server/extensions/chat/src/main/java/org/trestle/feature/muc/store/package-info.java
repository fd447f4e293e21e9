/**
 * Stores rooms in the replicated tables: maintains the in-memory view, builds and submits writes, reads the history and
 * the reserved nicknames, and enforces the limits and memory quotas.
 *
 * <p>Of the room packages, it may import only {@code muc.model} and {@code muc.occupantid}.
 */
@NullMarked
package org.trestle.feature.muc.store;

import org.jspecify.annotations.NullMarked;
