/**
 * Commits the changes that occupants request: keeps the requests of each sender in order, batches messages, retries
 * after conflicts, and limits the backlog and the concurrent joins.
 *
 * <p>Of the room packages, it may import only {@code muc.model}, {@code muc.store} and {@code muc.delivery}.
 */
@NullMarked
package org.trestle.feature.muc.commit;

import org.jspecify.annotations.NullMarked;
