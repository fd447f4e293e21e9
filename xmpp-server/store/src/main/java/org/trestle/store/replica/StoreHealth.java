package org.trestle.store.replica;

import org.jspecify.annotations.Nullable;
import org.trestle.store.codec.StoreDecoder;
import org.trestle.store.codec.StoreEncoder;

/**
 * The health of one node's replica of the store.
 *
 * @param writable false if a failure or a damaged file prevents the replica from storing operations
 * @param missing the number of operations that the replica has missed and must fetch from another node
 * @param usedBytes the size of the data in the SQLite file
 * @param freeBytes the free space of the file system that holds the file
 * @param problem why the replica is {@link State#FAILED} or {@link State#DAMAGED}, or how a complete replica differs
 *     from other members
 */
public record StoreHealth(
        State state,
        boolean writable,
        long missing,
        long usedBytes,
        long freeBytes,
        @Nullable String problem) {

    /** The states of a replica. The constants' names are sent between nodes, so they must not change. */
    public enum State {
        /** The replica contains every store operation that the node has applied from the Raft log. */
        COMPLETE,
        /**
         * The replica has missed operations and is fetching them. Until it has them, this node forwards its reads to
         * other nodes.
         */
        CATCHING_UP,
        /** The file cannot be opened or written, for example because the disk is full. The node keeps retrying. */
        FAILED,
        /** The SQLite file is corrupt. It is rebuilt as soon as another node has a complete replica. */
        DAMAGED
    }

    public boolean isComplete() {
        return state == State.COMPLETE;
    }

    void write(StoreEncoder out) {
        out.text(state.name())
                .flag(writable)
                .number(missing)
                .number(usedBytes)
                .number(freeBytes)
                .optionalText(problem);
    }

    static StoreHealth read(StoreDecoder in) {
        State state = State.valueOf(in.text());
        return new StoreHealth(state, in.flag(), in.number(), in.number(), in.number(), in.optionalText());
    }
}
