package org.trestle.bridge.connector;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.handler.ssl.SslHandler;
import java.util.Base64;
import java.util.Objects;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.bridge.link.ClientLink;
import org.trestle.bridge.link.FailoverLink;
import org.trestle.bridge.link.ProgramPolicy;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.connector.Readiness;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaParseResult;
import org.trestle.protocol.stanza.StanzaReader;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;

/**
 * The stream of a local program that logs in as a client (RFC 6120). The only mechanism is PLAIN, because the connector
 * needs the password for the login at the next node. The cluster checks it, so the connector stores no password.
 *
 * <p>The program may enable stream management (XEP-0198). The connector then acknowledges what it has queued, and offers
 * no resumption, because the local connection does not break.
 */
final class LocalClientStream extends LocalStream implements ClientLink.LoginListener {
    private static final Logger log = LoggerFactory.getLogger(LocalClientStream.class);
    private static final String SASL = " xmlns='" + Namespaces.SASL + "'";
    private static final String SM = " xmlns='" + Namespaces.STREAM_MANAGEMENT + "'";

    private enum Phase {
        UNAUTHENTICATED,
        /** The program has chosen PLAIN without an initial response. */
        CHALLENGED,
        UNBOUND,
        BOUND
    }

    private final FailoverLink.Environment environment;
    private final int componentPort;
    private final Function<String, ProgramPolicy> policies;

    /** The context for STARTTLS; null if that is not offered, or has been negotiated. */
    private @Nullable SSLContext tls;

    private Phase phase = Phase.UNAUTHENTICATED;
    private StanzaReader reader = StanzaReader.ofClient(null);
    private @Nullable DomainJid domain;
    private @Nullable ClientLink link;
    private String account = "";
    private boolean managed;
    private int handled;

    /** @param policies returns the policy for an account */
    LocalClientStream(
            FailoverLink.Environment environment,
            @Nullable SSLContext tls,
            int componentPort,
            Function<String, ProgramPolicy> policies) {
        super(Namespaces.CLIENT);
        this.environment = environment;
        this.tls = tls;
        this.componentPort = componentPort;
        this.policies = policies;
    }

    @Override
    boolean mayReconnect() {
        return false;
    }

    @Override
    void onHeader(StartTag tag, DomainJid to) {
        if (!tag.defaultNamespace().equals(Namespaces.CLIENT)) {
            end("invalid-namespace", "this port is for clients; components use port " + componentPort);
            return;
        }
        domain = to;
        reader = StanzaReader.ofClient(tag.lang());
        sendHeader(Namespaces.CLIENT, to, true);
        String features = phase == Phase.UNBOUND
                ? "<bind xmlns='" + Namespaces.BIND + "'/><session xmlns='" + Namespaces.SESSION
                        + "'><optional/></session><sm" + SM + "/>"
                : (tls == null ? "" : "<starttls xmlns='" + Namespaces.TLS + "'/>") + "<mechanisms" + SASL
                        + "><mechanism>PLAIN</mechanism></mechanisms>";
        write("<stream:features>" + features + "</stream:features>");
    }

    @Override
    void onElement(Token.Child child) {
        StartTag tag = child.tag();
        if (phase == Phase.UNAUTHENTICATED || phase == Phase.CHALLENGED) {
            beforeLogin(child);
        } else if (tag.namespace().equals(Namespaces.STREAM_MANAGEMENT)) {
            streamManagement(tag.name());
        } else if (phase == Phase.BOUND) {
            handled++;
            forward(reader, child);
        } else if (reader.read(child) instanceof StanzaParseResult.Valid valid
                && valid.stanza() instanceof Iq iq
                && iq.type() == Iq.Type.SET
                && iq.child("bind", Namespaces.BIND) != null) {
            suspend();
            Objects.requireNonNull(link).bind(iq);
        } else {
            end("not-authorized", "bind a resource first");
        }
    }

    private void beforeLogin(Token.Child child) {
        StartTag tag = child.tag();
        boolean challenged = phase == Phase.CHALLENGED;
        phase = Phase.UNAUTHENTICATED;
        if (tls != null && tag.is("starttls", Namespaces.TLS)) {
            SSLEngine engine = tls.createSSLEngine();
            engine.setUseClientMode(false);
            tls = null;
            // The handler sends its first write in plaintext.
            channel().pipeline().addFirst(new SslHandler(engine, true));
            write("<proceed xmlns='" + Namespaces.TLS + "'/>");
            restart(false);
        } else if (tag.is("auth", Namespaces.SASL) && !"PLAIN".equals(tag.attribute("mechanism"))) {
            saslFailure("invalid-mechanism");
        } else if (tag.is("auth", Namespaces.SASL) && child.element().text().isBlank()) {
            phase = Phase.CHALLENGED;
            write("<challenge" + SASL + "/>");
        } else if (tag.is("auth", Namespaces.SASL) || (challenged && tag.is("response", Namespaces.SASL))) {
            logIn(child.element().text().strip());
        } else if (tag.is("abort", Namespaces.SASL)) {
            saslFailure("aborted");
        } else {
            end("not-authorized", "authenticate first");
        }
    }

    private void saslFailure(String condition) {
        write("<failure" + SASL + "><" + condition + "/></failure>");
    }

    private void logIn(String response) {
        String[] fields;
        try {
            fields = new String(Base64.getDecoder().decode(response), UTF_8).split("\0", -1);
        } catch (IllegalArgumentException notBase64) {
            saslFailure("incorrect-encoding");
            return;
        }
        if (fields.length != 3) {
            saslFailure("malformed-request");
            return;
        }
        DomainJid server = Objects.requireNonNull(domain);
        Jid address = Jid.parse(fields[1].contains("@") ? fields[1] : fields[1] + "@" + server);
        account = address == null ? "an account of " + server : address.toString();
        link = new ClientLink(environment, server, account, response, this);
        suspend();
        start(link);
    }

    @Override
    public void authenticated() {
        phase = Phase.UNBOUND;
        write("<success" + SASL + "/>");
        restart(true);
        proceed();
    }

    @Override
    public void refused(Element failure) {
        log.warn("the cluster has refused the login of {}; check the program's password", account);
        write(failure.toString());
        end("not-authorized", "the cluster has refused the login");
    }

    @Override
    public void bound(Iq answer) {
        received(answer);
        if (!answer.isError()) {
            phase = Phase.BOUND;
            ProgramPolicy policy = policies.apply(account);
            // A client must answer every request (RFC 6120 8.2.3). If this one does not, it is replaced only once for
            // that.
            boolean mustAnswer = Objects.requireNonNull(link).wasStandby() && !policy.hasFailedStart();
            policy.expect(mustAnswer ? PingHabit.ANSWERS : PingHabit.IGNORES);
            startMonitor(boundAddress(answer), policy);
        }
        proceed();
    }

    private static Jid boundAddress(Iq result) {
        Element bind = Objects.requireNonNull(result.child("bind", Namespaces.BIND));
        return Jid.of(Objects.requireNonNull(bind.child("jid", Namespaces.BIND)).text());
    }

    /** A standby's program must log in again every few seconds, which shows that it works. */
    @Override
    public Readiness readiness() {
        return Readiness.RESPONSIVE;
    }

    private void streamManagement(String element) {
        if (element.equals("enable") && phase == Phase.BOUND && !managed) {
            managed = true;
            handled = 0;
            write("<enabled" + SM + "/>");
        } else if (element.equals("r") && managed) {
            write("<a" + SM + " h='" + Integer.toUnsignedString(handled) + "'/>");
        } else if (!(element.equals("a") && managed)) {
            String condition = element.equals("resume") ? "item-not-found" : "unexpected-request";
            write("<failed" + SM + "><" + condition + " xmlns='" + Namespaces.STANZA_ERRORS + "'/></failed>");
        }
    }
}
