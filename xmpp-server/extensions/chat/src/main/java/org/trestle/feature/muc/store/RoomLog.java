package org.trestle.feature.muc.store;

import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.xmpp.endpoint.ConnectedPeer;

/**
 * Orders and commits the changes of rooms. A change consists of conditional writes to a room's state and the events that its
 * occupants are to receive. An implementation must guarantee the following:
 *
 * <ul>
 *   <li>A change is applied completely or not at all. It is not applied if a row that it was computed from has changed.
 *   <li>Every node applies the changes of one room in the same order, and those submitted by one thread in the order of submission.
 *   <li>A change that has been reported as applied survives the loss of any one node.
 * </ul>
 *
 * <p>All methods are thread-safe.
 */
public interface RoomLog {
    /** Submits a change on behalf of the service. The result completes when this node has applied or rejected it. */
    CompletionStage<Tables.Outcome> append(Change change);

    /**
     * Submits a change on behalf of a client or component. The change fails if the sender's session has moved to
     * another node. It could otherwise be applied after stanzas that the sender has since sent through that node.
     */
    CompletionStage<Tables.Outcome> append(Change change, ConnectedPeer sender);

    /** Completes when this node has applied every change that was committed before the call. */
    CompletionStage<?> catchUp();

    /** Completes when every reachable node has applied the changes that this node has applied. */
    CompletionStage<?> awaitAppliedEverywhere();

    /**
     * Starts applying committed changes to this node's view of the rooms. Both callbacks run on the thread that applies the log.
     *
     * @param onEvents receives the events of each change, after the room has been updated
     * @param onIdle runs when no further change is ready to be applied
     */
    ListenerRegistration follow(BiConsumer<LiveRoom, Row> onEvents, Runnable onIdle);
}
