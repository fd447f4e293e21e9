package org.trestle.xmpp.stream;

import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.stream.c2s.BindResult;
import org.trestle.xmpp.stream.c2s.ClientStreamBackend;
import org.trestle.xmpp.stream.c2s.ResumeResult;
import org.trestle.xmpp.stream.c2s.UnboundLogin;
import org.trestle.xmpp.stream.component.ComponentHandshakeResult;
import org.trestle.xmpp.stream.component.ComponentStreamBackend;
import org.trestle.xmpp.stream.component.ConnectorHandshake;

/** Serves example.com, and echoes each stanza to its sender, stamped with the sender's JID. */
public final class FakeHost implements ClientStreamBackend, ComponentStreamBackend {
    public final FakeMechanisms mechanisms = new FakeMechanisms();
    /** The recorded events, in order. */
    public final List<String> events = new ArrayList<>();

    /** The reported login events, in order. */
    final List<String> received = new ArrayList<>();

    /** Completes when a session is notified that its stream has ended. */
    public final CompletableFuture<Void> closed = new CompletableFuture<>();

    boolean accepting = true;

    @Nullable
    String elsewhere;

    /** Whether a stanza arrives for a session before its bind is answered. */
    boolean early;
    /** Whether the test must complete the next bind explicitly. */
    boolean slowBind;

    /** The event loop to which a resumed stream moves. */
    @Nullable
    EventLoop moveTo;

    StanzaError.@Nullable Condition refuseBind;

    @Nullable
    CompletableFuture<BindResult> bind;

    public @Nullable XmppStream stream;

    @Override
    public boolean serves(String domain) {
        return domain.equals("example.com") || domain.equals("bücher.example");
    }

    @Override
    public LoginListener logins() {
        return new LoginListener() {
            @Override
            public void refused(InetSocketAddress peer, @Nullable String who, String cause, String words) {
                received.add((who == null ? "" : who + " ") + cause + ": " + words);
            }

            @Override
            public void admitted(InetSocketAddress peer, String who, boolean secured) {
                received.add(who + " is here" + (secured ? "" : " without TLS"));
            }
        };
    }

    @Override
    public boolean accepting() {
        return accepting;
    }

    @Override
    public @Nullable String redirectHost() {
        return elsewhere;
    }

    @Override
    public UnboundLogin login(BareJid account, String device, String devicePassword, Runnable revoked) {
        return new UnboundLogin() {
            @Override
            public LoginCredential credential() {
                return LoginCredential.UNRECORDED;
            }

            @Override
            public @Nullable StreamError revocation() {
                return null;
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public SaslMechanisms mechanisms() {
        return mechanisms;
    }

    @Override
    public CompletionStage<BindResult> bind(XmppStream stream, BareJid account, @Nullable String resource) {
        this.stream = stream;
        FullJid jid = account.withResource(resource == null ? "chosen" : resource);
        if (early) {
            stream.send(Message.of(
                    Message.Type.CHAT,
                    Jid.of("early@example.com"),
                    jid,
                    Element.of("e", "urn:e").build()));
        }
        StanzaError.Condition refusal = refuseBind;
        refuseBind = null;
        BindResult result = refusal == null
                ? new BindResult.Bound(jid, new Echo(stream, jid))
                : new BindResult.Refused(StanzaError.of(refusal));
        if (slowBind) {
            bind = new CompletableFuture<>();
            return Objects.requireNonNull(bind);
        }
        return CompletableFuture.completedStage(result);
    }

    @Override
    public CompletionStage<ResumeResult> resume(XmppStream stream, BareJid account, String id, int handled) {
        EventLoop target = moveTo;
        return (target == null ? CompletableFuture.<Void>completedStage(null) : stream.moveTo(target))
                .thenApply(there -> resumed(stream, account, id));
    }

    private ResumeResult resumed(XmppStream stream, BareJid account, String id) {
        this.stream = stream;
        return switch (id) {
            case "alive" -> {
                FullJid jid = account.withResource("resumed");
                stream.send(Message.of(Message.Type.CHAT, Jid.of("missed@example.com"), jid));
                yield new ResumeResult.Resumed(new Echo(stream, jid), 3);
            }
            case "liar" -> new ResumeResult.Broken(StreamError.of(StreamError.Condition.UNDEFINED_CONDITION));
            case "past" -> new ResumeResult.Failed(StanzaError.Condition.ITEM_NOT_FOUND, -1);
            default -> new ResumeResult.Failed(StanzaError.Condition.ITEM_NOT_FOUND, null);
        };
    }

    /** Completes the pending bind. */
    void answerBind(XmppStream stream, FullJid jid) {
        Objects.requireNonNull(bind).complete(new BindResult.Bound(jid, new Echo(stream, jid)));
    }

    @Override
    public CompletionStage<ComponentHandshakeResult> handshake(
            XmppStream stream, String domain, String streamId, String digest, ConnectorHandshake connector) {
        this.stream = stream;
        ComponentHandshakeResult verdict = digest.equals("right")
                ? new ComponentHandshakeResult.Accepted(new Echo(stream, Jid.of(domain)))
                : new ComponentHandshakeResult.Refused(
                        StreamError.of(StreamError.Condition.NOT_AUTHORIZED, "the secret is not the one of " + domain));
        return CompletableFuture.completedStage(verdict);
    }

    private final class Echo implements StreamListener, StreamManagementCallbacks {
        private final XmppStream stream;
        private final Jid self;
        private boolean counting;
        private int receivedCount;
        private int sent;

        private Echo(XmppStream stream, Jid self) {
            this.stream = stream;
            this.self = self;
        }

        @Override
        public void stanza(Stanza stanza) {
            events.add("stanza " + stanza.name());
            receivedCount += counting ? 1 : 0;
            if (stanza.child("bug", "urn:bug") != null) {
                throw new IllegalStateException("an internal error in a session");
            }
            if (stanza.child("close", "urn:close") != null) {
                stream.close(null);
            }
            if (stanza instanceof Message && stanza.child("body", Namespaces.CLIENT) != null) {
                sent++;
                stream.send(stanza.withFrom(self));
            }
        }

        @Override
        public StreamManagementCallbacks management() {
            return this;
        }

        @Override
        public @Nullable Enabled enable(boolean resume, int seconds) {
            if (counting) {
                return null;
            }
            counting = true;
            return resume ? new Enabled("alive", Math.min(seconds, 300)) : new Enabled(null, 0);
        }

        @Override
        public boolean isEnabled() {
            return counting;
        }

        @Override
        public int handled() {
            return receivedCount;
        }

        @Override
        public @Nullable StreamError acknowledged(int count) {
            return Integer.compareUnsigned(count, sent) > 0
                    ? StreamError.of(StreamError.Condition.UNDEFINED_CONDITION, "too high")
                    : null;
        }

        @Override
        public void answered(@Nullable Stanza reply) {
            receivedCount += counting ? 1 : 0;
            if (reply != null) {
                stream.send(reply);
            }
        }

        @Override
        public void writable() {
            events.add("writable");
        }

        @Override
        public void closed() {
            events.add("closed");
            closed.complete(null);
        }
    }
}
