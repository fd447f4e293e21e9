package org.trestle.bridge.connector;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.bridge.link.ComponentLink;
import org.trestle.bridge.link.FailoverLink;
import org.trestle.bridge.link.ProgramMonitor;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.StanzaReader;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;

/** The stream of a local component (XEP-0114). Its handshake succeeds when the connector and a node have accepted the secret. */
final class LocalComponentStream extends LocalStream {
    /** After this time, a program may have abandoned its handshake without closing the connection. xmpp.js waits 2 s. */
    private static final Duration PROMPT_ANSWER_TIME = Duration.ofMillis(1500);

    /** How long such a program has to connect again before another instance may take its lease. */
    private static final Duration RECONNECT_TIME = Duration.ofSeconds(5);

    private final Supplier<ConnectorConfig> config;
    private final FailoverLink.Environment environment;
    private final Map<DomainJid, LocalComponentStream> byDomain;
    private StanzaReader reader = StanzaReader.ofComponent(null);
    private @Nullable DomainJid domain;
    private String streamId = "";
    private boolean accepted;
    private long headerNanos;

    /** @param byDomain the authenticated streams of all components */
    LocalComponentStream(
            Supplier<ConnectorConfig> config,
            FailoverLink.Environment environment,
            Map<DomainJid, LocalComponentStream> byDomain) {
        super(Namespaces.COMPONENT);
        this.config = config;
        this.environment = environment;
        this.byDomain = byDomain;
    }

    @Override
    boolean mayReconnect() {
        return true;
    }

    @Override
    void onHeader(StartTag tag, DomainJid to) {
        // Like a node, accept a component that uses the client namespace. A client's header has a version.
        boolean asClient = tag.defaultNamespace().equals(Namespaces.CLIENT) && tag.attribute("version") == null;
        if (!asClient && !tag.defaultNamespace().equals(Namespaces.COMPONENT)) {
            end(
                    "invalid-namespace",
                    "this port is for components; clients use port "
                            + config.get().clientPort());
            return;
        }
        domain = to;
        headerNanos = environment.timers().nanos();
        reader = StanzaReader.ofComponent(tag.lang());
        streamId = sendHeader(tag.defaultNamespace(), to, false);
    }

    @Override
    void onElement(Token.Child child) {
        if (accepted) {
            forward(reader, child);
        } else if (domain != null && child.tag().name().equals("handshake")) {
            authenticate(domain, child.element().text().strip().toLowerCase(Locale.ROOT));
        } else {
            end("not-authorized", "send the handshake first");
        }
    }

    private void authenticate(DomainJid component, String digest) {
        String secret = config.get().secretOf(component);
        if (secret == null) {
            end(
                    "host-unknown",
                    "the connector has no secret for " + component
                            + "; name the call bridge in \"trestle connector init\"");
        } else if (!MessageDigest.isEqual(
                digest.getBytes(UTF_8),
                ConnectorProtocol.handshake(streamId, secret).getBytes(UTF_8))) {
            end(
                    "not-authorized",
                    "the secret of " + component + " differs from the one in the connector's configuration");
        } else {
            LocalComponentStream previous = byDomain.put(component, this);
            finished().thenRun(() -> byDomain.remove(component, this));
            if (previous != null && adoptLinkOf(previous)) {
                connected();
                return;
            }
            if (previous != null) {
                previous.end("conflict", "a newer connection of " + component + " has replaced this one");
            }
            start(new ComponentLink(
                    environment, component, secret, !config.get().site().isEmpty(), this));
        }
    }

    @Override
    public void connected() {
        if (!accepted) {
            accepted = true;
            raiseLimits();
            write("<handshake/>");
            boolean isPrompt = environment.timers().nanos() - headerNanos < PROMPT_ANSWER_TIME.toNanos();
            startMonitor(
                    Objects.requireNonNull(domain),
                    isPrompt ? ProgramMonitor.Proof.NONE : ProgramMonitor.Proof.OWN_ADDRESS);
            proceed();
        }
    }

    @Override
    void onFailedProof() {
        endKeepingLink(RECONNECT_TIME);
    }
}
