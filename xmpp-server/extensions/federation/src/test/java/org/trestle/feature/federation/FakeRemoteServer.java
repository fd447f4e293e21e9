package org.trestle.feature.federation;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.federation.connect.ConnectionStepResult;
import org.trestle.feature.federation.link.LinkConnector;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.feature.federation.session.OutboundStream;
import org.trestle.feature.federation.session.S2sSessionDependencies;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.stream.StreamError;

/** A remote server that acknowledges but does not resume, and reads at a limited rate from unlimited socket buffers. */
final class FakeRemoteServer implements LinkConnector {
    private static final int READS_PER_SECOND = 50;

    /** The IDs of the stanzas that the server has read. */
    final List<String> received = new CopyOnWriteArrayList<>();

    /** The most payload that has waited in the socket buffers of a stream. */
    final AtomicInteger maxUnreadBytes = new AtomicInteger();

    final AtomicInteger streams = new AtomicInteger();

    private final int bytesPerSecond;

    FakeRemoteServer(int bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    @Override
    public void connect(
            S2sSessionDependencies services,
            DomainPair pair,
            Consumer<OutboundStream> established,
            Consumer<ConnectionStepResult> failed) {
        streams.incrementAndGet();
        services.execute(() -> established.accept(new Stream(services)));
    }

    private final class Stream implements OutboundStream {
        private final S2sSessionDependencies services;

        /** The stanzas in the socket buffers. An empty element is a request for an acknowledgement. */
        private final Deque<Optional<Stanza>> unread = new ArrayDeque<>();

        private @Nullable Listener listener;
        private int unreadBytes;
        private int allowance;
        private int unacknowledged;
        private boolean open = true;

        Stream(S2sSessionDependencies services) {
            this.services = services;
        }

        private void read() {
            allowance = Math.min(0, allowance) + bytesPerSecond / READS_PER_SECOND;
            while (open && allowance > 0 && !unread.isEmpty()) {
                unread.remove().ifPresentOrElse(this::handle, this::acknowledge);
            }
            if (open) {
                services.after(Duration.ofSeconds(1).dividedBy(READS_PER_SECOND), this::read);
            }
        }

        private void handle(Stanza stanza) {
            allowance -= stanza.payload().length;
            unreadBytes -= stanza.payload().length;
            unacknowledged++;
            received.add(stanza.id());
        }

        private void acknowledge() {
            int count = unacknowledged;
            unacknowledged = 0;
            Objects.requireNonNull(listener).acknowledged(count);
        }

        @Override
        public void initiate(Listener outbound, @Nullable String previousId) {
            listener = outbound;
            outbound.ready(false);
            read();
        }

        @Override
        public void listen(Listener outbound) {
            throw new UnsupportedOperationException("this server opens no streams");
        }

        @Override
        public boolean isInitiated() {
            return true;
        }

        @Override
        public boolean isManaged() {
            return true;
        }

        @Override
        public @Nullable String resumptionId() {
            return null;
        }

        @Override
        public boolean isOpen() {
            return open;
        }

        @Override
        public boolean isWritable() {
            return open;
        }

        @Override
        public void send(Stanza stanza) {
            unread.add(Optional.of(stanza));
            unreadBytes += stanza.payload().length;
            maxUnreadBytes.accumulateAndGet(unreadBytes, Math::max);
        }

        @Override
        public void requestAcknowledgement() {
            unread.add(Optional.empty());
        }

        @Override
        public void closeGracefully(@Nullable StreamError error, String reason) {
            abort(reason);
        }

        @Override
        public void close(StreamError error) {
            abort(String.valueOf(error.text()));
        }

        @Override
        public void abort(String reason) {
            open = false;
            if (listener != null) {
                listener.closed(reason, false);
            }
        }
    }
}
