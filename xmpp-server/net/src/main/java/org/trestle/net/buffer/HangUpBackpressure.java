package org.trestle.net.buffer;

import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.Native;
import java.lang.reflect.Method;

/**
 * Leaves the input of a paused connection in its socket after the peer has closed or reset it. Netty's epoll transport would
 * read all of it at once, and a few such connections would exhaust the budget. Confined to the connection's event loop.
 */
final class HangUpBackpressure {
    private static final int TCP_ESTABLISHED = 1;

    /** Until this part of the budget is used, the input is read, which frees the socket and reveals a closing tag. */
    private static final int BUDGET_DIVISOR = 4;

    private static final Method SET_FLAG = flagMethod("setFlag");
    private static final Method CLEAR_FLAG = flagMethod("clearFlag");

    private final EpollSocketChannel socket;
    private final EvictingMemoryBudget budget;
    private final Runnable onHangUp;
    private boolean hasHungUp;

    HangUpBackpressure(EpollSocketChannel socket, EvictingMemoryBudget budget, Runnable onHangUp) {
        this.socket = socket;
        this.budget = budget;
        this.onHangUp = onHangUp;
    }

    private static Method flagMethod(String name) {
        try {
            Method method =
                    Class.forName("io.netty.channel.epoll.AbstractEpollChannel").getDeclaredMethod(name, int.class);
            method.setAccessible(true);
            return method;
        } catch (ReflectiveOperationException changed) {
            throw new IllegalStateException("this version of netty is not supported", changed);
        }
    }

    boolean isApplied() {
        return hasHungUp && !socket.config().isAutoRead();
    }

    /** Called before each read. Returns whether it must take nothing from the socket. */
    boolean skipsRead() {
        if (socket.config().isAutoRead() || !socket.isOpen()) {
            return false;
        }
        if (!hasHungUp
                && budget.used() > budget.limit() / BUDGET_DIVISOR
                && socket.tcpInfo().state() != TCP_ESTABLISHED) {
            hasHungUp = true;
            onHangUp.run();
        }
        if (hasHungUp) {
            makeEdgeTriggered(socket);
            changeFlag(CLEAR_FLAG, socket, Native.EPOLLIN);
        }
        return hasHungUp;
    }

    /**
     * The kernel reports a reset without pause unless the socket is edge-triggered. That mode misses no input: netty reads a
     * closed socket until a read is skipped, and the end of the pause requests the event again.
     */
    static void makeEdgeTriggered(EpollSocketChannel socket) {
        changeFlag(SET_FLAG, socket, Native.EPOLLET);
    }

    private static void changeFlag(Method change, EpollSocketChannel socket, int flag) {
        try {
            change.invoke(socket, flag);
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException("a closed connection could not be paused", failure);
        }
    }
}
