package org.trestle.deploy.bench.xmpp;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One connection of the load generator. During setup it sends requests and waits for expected text. Afterwards it only
 * counts closing tags or passes on raw input, which keeps the generator's CPU usage low.
 */
final class LoadGeneratorConnection extends ChannelInboundHandlerAdapter {
    static final int TIMEOUT_SECONDS = 60;

    static final byte[] MESSAGE_END = "</message>".getBytes(StandardCharsets.US_ASCII);
    static final byte[] PRESENCE_END = "</presence>".getBytes(StandardCharsets.US_ASCII);
    private static final int MAX_INPUT_CHARS = 64 * 1024;

    private final Channel channel;
    private final StringBuilder input = new StringBuilder();
    private @Nullable String awaited;
    private CompletableFuture<String> found = new CompletableFuture<>();
    private @Nullable Consumer<ByteBuf> reader;
    private int matched;
    private volatile boolean framed;

    private LoadGeneratorConnection(Channel channel) {
        this.channel = channel;
    }

    /** Connects to the address and waits until the connection is established. */
    static LoadGeneratorConnection connect(
            EventLoopGroup group, Class<? extends Channel> type, InetSocketAddress address) throws IOException {
        CompletableFuture<LoadGeneratorConnection> connected = new CompletableFuture<>();
        new Bootstrap()
                .group(group)
                .channel(type)
                .option(ChannelOption.TCP_NODELAY, true)
                .handler(new ChannelInboundHandlerAdapter())
                .connect(address)
                .addListener((io.netty.channel.ChannelFuture done) -> {
                    if (done.isSuccess()) {
                        LoadGeneratorConnection stream = new LoadGeneratorConnection(done.channel());
                        done.channel().pipeline().addLast(stream);
                        connected.complete(stream);
                    } else {
                        connected.completeExceptionally(done.cause());
                    }
                });
        return await(connected, "connecting to " + address);
    }

    Channel channel() {
        return channel;
    }

    /** Sends text and waits for the expected text. Returns the input up to and including the match. */
    String request(String text, String expected) throws IOException {
        return await(requestAsync(text, expected), expected);
    }

    /** Like {@link #request}, but asynchronous. */
    CompletableFuture<String> requestAsync(String text, String expected) {
        CompletableFuture<String> answer = new CompletableFuture<>();
        channel.eventLoop().execute(() -> {
            awaited = expected;
            found = answer;
            matchInput();
            channel.writeAndFlush(bytes(text));
        });
        return answer;
    }

    /** Starts TLS as the client. */
    void secure(SslContext tls) {
        channel.eventLoop().execute(() -> channel.pipeline().addFirst(new SslHandler(tls.newEngine(channel.alloc()))));
    }

    /** Sends all further text as WebSocket messages. */
    void frame() {
        framed = true;
    }

    /**
     * Starts counting received messages. For each received buffer, {@code counter} gets the number of closing message
     * tags in it.
     */
    void count(IntConsumer counter) throws IOException {
        count(MESSAGE_END, counter);
    }

    /**
     * Starts reporting how often {@code end} occurs in each received buffer. The first byte of {@code end} must not
     * appear anywhere else in {@code end}.
     */
    void count(byte[] end, IntConsumer counter) throws IOException {
        CompletableFuture<Void> counting = new CompletableFuture<>();
        channel.eventLoop().execute(() -> {
            matched = 0;
            reader = in -> scan(in, end, counter);
            counting.complete(null);
        });
        await(counting, "counting");
    }

    /** Sends text. */
    void write(String text) {
        channel.eventLoop().execute(() -> channel.writeAndFlush(bytes(text)));
    }

    /** Sends text and passes all further input to {@code reader}, which must not retain the buffer. */
    void write(String text, Consumer<ByteBuf> reader) {
        channel.eventLoop().execute(() -> {
            this.reader = reader;
            channel.writeAndFlush(bytes(text));
        });
    }

    /** Writes the message repeatedly with one flush. Must be called on the event loop. */
    void send(ByteBuf message, int times) {
        for (int i = 0; i < times; i++) {
            channel.write(message.retainedDuplicate());
        }
        channel.flush();
    }

    ByteBuf bytes(String text) {
        return framed
                ? ClientWebSocketFrames.text(channel.alloc(), text)
                : ByteBufUtil.writeUtf8(channel.alloc(), text);
    }

    void close() {
        channel.close();
    }

    /**
     * Closes the stream (RFC 6120 4.4, RFC 7395 3.6). The future completes when the server has closed the connection.
     */
    CompletableFuture<Void> end() {
        CompletableFuture<Void> over = new CompletableFuture<>();
        channel.closeFuture().addListener(closed -> over.complete(null));
        if (framed) {
            write("<close xmlns='urn:ietf:params:xml:ns:xmpp-framing'/>");
            channel.eventLoop().execute(() -> channel.writeAndFlush(ClientWebSocketFrames.close(channel.alloc())));
        } else {
            write("</stream:stream>");
        }
        return over;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            if (reader != null) {
                reader.accept(in);
            } else {
                input.append(in.toString(StandardCharsets.UTF_8));
                matchInput();
            }
        } finally {
            in.release();
        }
    }

    private void scan(ByteBuf in, byte[] end, IntConsumer counter) {
        int ends = 0;
        int matching = matched;
        int last = in.writerIndex();
        for (int i = in.readerIndex(); i < last; i++) {
            if (matching == 0) {
                i = in.indexOf(i, last, end[0]); // Skip ahead with indexOf, which is faster than this loop.
                if (i < 0) {
                    break;
                }
            }
            byte next = in.getByte(i);
            if (next == end[matching]) {
                matching++;
                if (matching == end.length) {
                    ends++;
                    matching = 0;
                }
            } else {
                matching = next == end[0] ? 1 : 0;
            }
        }
        matched = matching;
        if (ends > 0) {
            counter.accept(ends);
        }
    }

    private void matchInput() {
        String expected = awaited;
        int at = expected == null ? -1 : input.indexOf(expected);
        if (expected != null && at >= 0) {
            String before = input.substring(0, at + expected.length());
            input.delete(0, at + expected.length());
            awaited = null;
            found.complete(before);
        } else if (input.indexOf("</stream:stream>") >= 0
                || input.indexOf("<failure") >= 0
                || input.length() > MAX_INPUT_CHARS) {
            found.completeExceptionally(new IOException("unexpected response from the server: " + input));
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        found.completeExceptionally(new IOException("the server closed the connection after sending " + input));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        found.completeExceptionally(new IOException(cause));
        context.close();
    }

    static <T> T await(CompletableFuture<T> future, String description) throws IOException {
        return await(future, description, TIMEOUT_SECONDS);
    }

    static <T> T await(CompletableFuture<T> future, String description, int seconds) throws IOException {
        try {
            return future.get(seconds, TimeUnit.SECONDS);
        } catch (ExecutionException failed) {
            throw new IOException(description + ": " + failed.getCause(), failed);
        } catch (TimeoutException late) {
            throw new IOException("no response within " + seconds + " s: " + description, late);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted: " + description, interrupted);
        }
    }
}
