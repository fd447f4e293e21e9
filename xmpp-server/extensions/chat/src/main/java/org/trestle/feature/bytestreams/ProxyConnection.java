package org.trestle.feature.bytestreams;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.DuplexChannel;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.net.ListenerConnectionLimiter;

/**
 * One client's connection to the SOCKS5 proxy. It forwards the client's bytes to the connection of the other party (the
 * partner), one chunk at a time, and stops reading while a full chunk is waiting. When the client closes, the stream
 * ends once the partner has received all bytes. A failed stream is closed with a TCP reset, so that the receiver cannot
 * mistake it for a complete file. Confined to the connection's event loop.
 */
final class ProxyConnection extends ChannelInboundHandlerAdapter {
    static final Duration ACTIVATION_TIMEOUT = Duration.ofSeconds(60);
    static final Duration IDLE_TIMEOUT = Duration.ofMinutes(5);

    /**
     * How often a connection checks its timeouts and whether the other party's connection still exists. The interval is
     * shorter than the RPC timeout.
     */
    private static final Duration TICK = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(ProxyConnection.class);
    private static final int RECEIVE_BUFFER_BYTES = 128 * 1024;
    private static final byte[] NOTHING = new byte[0];

    private final SocksProxy proxy;
    private final Channel channel;
    private final ListenerConnectionLimiter.Ticket ticket;
    private final long id;
    private final ByteArrayOutputStream unsent = new ByteArrayOutputStream(0);
    private @Nullable String hash;
    private ProxyMessage.@Nullable Pairing pairing;
    private Timers.@Nullable Timer timer;

    /** The next chunk from the other party, held until the previous chunk has been written to this client. */
    private @Nullable Waiting waiting;

    private ChannelFuture lastWrite;
    private long lastActivityNanos;
    private boolean started;
    private boolean sending;

    /** Whether the client has closed its connection in an orderly way. Its last bytes may still be in flight. */
    private boolean inputEnded;

    /** Whether the other party has signalled the end of its data, so that nothing more is sent to this client. */
    private boolean outputEnded;

    private boolean failed;
    private boolean released;

    private record Waiting(byte[] bytes, CompletableFuture<ProxyMessage.Reply> reply) {}

    ProxyConnection(SocksProxy proxy, Channel channel, ListenerConnectionLimiter.Ticket ticket, long id) {
        this.proxy = proxy;
        this.channel = channel;
        this.ticket = ticket;
        this.id = id;
        this.lastWrite = channel.newSucceededFuture();
        this.lastActivityNanos = proxy.timers.nanos();
        scheduleTick();
    }

    long id() {
        return id;
    }

    /**
     * Registers this connection under the hash from its SOCKS5 request, so that an XEP-0065 activation can find it.
     * Returns false if two connections already have this hash.
     */
    boolean register(String presented) {
        if (proxy.addPending(presented, this)) {
            hash = presented;
            ticket.progress();
            // Limit the kernel's receive buffer. When a client closes, that whole buffer is read into memory at once,
            // regardless of backpressure.
            channel.config().setOption(ChannelOption.SO_RCVBUF, RECEIVE_BUFFER_BYTES);
        }
        return hash != null;
    }

    /**
     * Handles a request from the other party's connection, or from the node that activates the bytestream. Thread-safe.
     */
    CompletionStage<ProxyMessage.Reply> receive(ProxyMessage message) {
        return CompletableFuture.supplyAsync(() -> handle(message), channel.eventLoop())
                .thenCompose(reply -> reply);
    }

    private CompletionStage<ProxyMessage.Reply> handle(ProxyMessage message) {
        if (released || (pairing == null) != (message.kind() == ProxyMessage.Kind.PAIR)) {
            return CompletableFuture.completedFuture(ProxyMessage.Reply.GONE);
        }
        switch (message.kind()) {
            case PAIR -> {
                return CompletableFuture.completedFuture(pair(ProxyMessage.Pairing.decode(message.payload())));
            }
            case DATA -> {
                return accept(message.payload());
            }
            case START -> {
                started = true;
                sendNext();
            }
            case END -> endOutput();
            case RESET -> reset();
        }
        return CompletableFuture.completedFuture(ProxyMessage.Reply.OK);
    }

    private ProxyMessage.Reply pair(ProxyMessage.Pairing wanted) {
        if (!proxy.charge(wanted.account())) {
            reset();
            return ProxyMessage.Reply.LIMIT;
        }
        pairing = wanted;
        proxy.removePending(hash, this);
        ticket.established();
        lastActivityNanos = proxy.timers.nanos();
        return ProxyMessage.Reply.OK;
    }

    private CompletionStage<ProxyMessage.Reply> accept(byte[] bytes) {
        Waiting next = new Waiting(bytes, new CompletableFuture<>());
        if (bytes.length == 0 || inputEnded) {
            next.reply().complete(ProxyMessage.Reply.OK);
        } else {
            waiting = next;
            writeWaiting();
        }
        return next.reply();
    }

    private void writeWaiting() {
        Waiting next = waiting;
        if (next != null && lastWrite.isSuccess()) {
            waiting = null;
            lastActivityNanos = proxy.timers.nanos();
            proxy.relayedBytes.increment(next.bytes().length);
            lastWrite = channel.writeAndFlush(Unpooled.wrappedBuffer(next.bytes()));
            lastWrite.addListener(written -> {
                if (written.isSuccess()) {
                    writeWaiting();
                } else if (!inputEnded) {
                    reset();
                }
            });
            next.reply().complete(ProxyMessage.Reply.OK);
        }
    }

    private void refuseWaiting(ProxyMessage.Reply reply) {
        Waiting next = waiting;
        waiting = null;
        if (next != null) {
            next.reply().complete(reply);
        }
    }

    /**
     * Shuts down the socket's output after the last write. A full close could discard unsent data if the socket still
     * has unread input.
     */
    private void endOutput() {
        outputEnded = true;
        lastWrite.addListener(written -> ((DuplexChannel) channel).shutdownOutput());
        sendNext();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        unsent.writeBytes(ByteBufUtil.getBytes(bytes));
        bytes.release();
        if (started && !outputEnded) {
            lastActivityNanos = proxy.timers.nanos();
        }
        sendNext();
    }

    private void sendNext() {
        if (outputEnded) {
            unsent.reset();
        }
        if (started && !sending && !released) {
            if (unsent.size() > 0) {
                byte[] piece = unsent.toByteArray();
                unsent.reset();
                send(ProxyMessage.Kind.DATA, piece);
            } else if (inputEnded) {
                send(ProxyMessage.Kind.END, NOTHING);
            }
        }
        if (channel.isOpen()) {
            channel.config().setAutoRead(unsent.size() < SocksProxy.PIECE_BYTES);
        }
    }

    private void send(ProxyMessage.Kind kind, byte[] payload) {
        sending = true;
        ProxyMessage.Pairing paired = Objects.requireNonNull(pairing);
        // Every piece of data passes here, and so does the periodic check of an idle or stalled transfer.
        if (proxy.isRevoked(paired)) {
            reset();
            return;
        }
        proxy.send(paired.partner(), kind, payload)
                .whenCompleteAsync(
                        (reply, failure) -> {
                            sending = false;
                            if (kind == ProxyMessage.Kind.END) {
                                release();
                            } else if (reply == ProxyMessage.Reply.OK || outputEnded) {
                                sendNext();
                            } else if (reply == ProxyMessage.Reply.BUSY && !released) {
                                send(kind, payload);
                            } else {
                                reset();
                            }
                        },
                        channel.eventLoop());
    }

    private void scheduleTick() {
        timer = proxy.timers.after(TICK, () -> channel.eventLoop().execute(this::tick));
    }

    private void tick() {
        if (released) {
            return;
        }
        scheduleTick();
        refuseWaiting(ProxyMessage.Reply.BUSY);
        if (proxy.timers.nanos() - lastActivityNanos >= (started ? IDLE_TIMEOUT : ACTIVATION_TIMEOUT).toNanos()) {
            reset();
        } else if (started && !sending && !outputEnded) {
            send(ProxyMessage.Kind.DATA, NOTHING);
        }
    }

    /** Resets the connection. Thread-safe. */
    void reset() {
        channel.eventLoop().execute(() -> {
            failed = true;
            if (channel.isOpen()) {
                channel.config().setOption(ChannelOption.SO_LINGER, 0);
                channel.close();
            } else {
                release();
            }
        });
    }

    void onClosed() {
        if (failed || pairing == null) {
            release();
        } else {
            inputEnded = true;
            refuseWaiting(ProxyMessage.Reply.OK);
            sendNext();
        }
    }

    private void release() {
        if (released) {
            return;
        }
        released = true;
        if (timer != null) {
            timer.cancel();
        }
        ticket.release();
        proxy.removePending(hash, this);
        refuseWaiting(ProxyMessage.Reply.GONE);
        ProxyMessage.Pairing paired = pairing;
        if (paired != null) {
            proxy.discharge(paired.account());
            // Tell the other party's connection to reset. If this message is lost, that connection closes at its next
            // periodic check or idle timeout.
            if (failed) {
                proxy.send(paired.partner(), ProxyMessage.Kind.RESET, NOTHING);
            }
        }
        proxy.remove(this);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!(cause instanceof IOException)) {
            LOG.error("closing a SOCKS5 connection: internal error", cause);
        }
        failed = true;
        context.close();
    }
}
