package org.trestle.auth.ldap;

import com.unboundid.ldap.sdk.LDAPConnection;
import com.unboundid.ldap.sdk.LDAPConnectionOptions;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.LDAPURL;
import com.unboundid.ldap.sdk.ResultCode;
import com.unboundid.ldap.sdk.extensions.StartTLSExtendedRequest;
import com.unboundid.util.ssl.HostNameSSLSocketVerifier;
import com.unboundid.util.ssl.SSLUtil;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IdnConverter;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.base.io.OutboundGate;

/**
 * Connects to the servers of one directory. Each operation has its own connection, so that a user's bind never affects
 * another search. Thread-safe; all operations block.
 */
public final class LdapClient {
    private static final int CONNECT_TIMEOUT_MILLIS = 3_000;
    private static final int RESPONSE_TIMEOUT_MILLIS = 5_000;
    private static final int MAX_SERVERS = 8;

    /** Work on a connection that is bound as the service account. It may be repeated on another server. */
    @FunctionalInterface
    public interface Operation<T> {
        T run(LdapSession session) throws LdapFailure;
    }

    private final LdapSettings settings;
    private final LdapSearchSettings layout;
    private final List<LDAPURL> servers = new ArrayList<>();
    private final boolean useTls;
    private final SSLSocketFactory tls;
    private final InstantSource clock;

    /** The server that answered last. It is tried first, so that a failed server delays only one operation. */
    private volatile int preferred;

    /** Validates the settings, and does not connect yet. */
    public LdapClient(LdapSettings settings, InstantSource clock) throws LdapFailure {
        this.settings = settings;
        this.clock = clock;
        try {
            this.useTls = LdapSearchSettings.choice(settings, LdapOption.TLS, "on", "off")
                    .equals("on");
            for (String url : settings.get(LdapOption.URL, "").split("[,\\s]+", -1)) {
                if (!url.isEmpty()) {
                    servers.add(parseUrl(url, useTls));
                }
            }
            if (servers.isEmpty() || servers.size() > MAX_SERVERS) {
                throw new IllegalArgumentException("--url must name 1 to " + MAX_SERVERS
                        + " servers, such as ldaps://ldap1.example.com,ldaps://ldap2.example.com");
            }
            this.layout = LdapSearchSettings.of(settings);
            if (settings.get(LdapOption.BIND_DN) != null
                    && settings.get(LdapOption.PASSWORD, "").isEmpty()) {
                throw new IllegalArgumentException("--bind-dn needs a password (--password-file)");
            }
            this.tls = socketFactory(settings.get(LdapOption.CA));
        } catch (IllegalArgumentException invalid) {
            throw new LdapFailure(LdapLoginStep.SETTINGS, String.valueOf(invalid.getMessage()));
        }
    }

    private static LDAPURL parseUrl(String text, boolean useTls) {
        if (!text.matches("(?i)ldaps?://[^/@?]+/?")) {
            // The message does not quote the URL, because the URL may contain credentials.
            throw new IllegalArgumentException(
                    "--url must have the form ldaps://HOST[:PORT] or ldap://HOST[:PORT], without a user or a path");
        }
        try {
            LDAPURL url = new LDAPURL(IdnConverter.requireAscii(IdnConverter.url(text)));
            if (!useTls
                    && (url.getScheme().equals("ldaps")
                            || !url.hostProvided()
                            || !url.getHost().matches("localhost|::1|127(\\.\\d{1,3}){3}"))) {
                throw new IllegalArgumentException(
                        "--tls off is allowed only for ldap:// on a loopback address, because passwords would cross the network unencrypted");
            }
            if (!url.hostProvided()) {
                throw new IllegalArgumentException("--url lacks a host name");
            }
            return url;
        } catch (LDAPException invalid) {
            throw new IllegalArgumentException("--url has an invalid host or port");
        }
    }

    /** Trusts the certificates in {@code pem}, or the CAs of the Java runtime if it is null. */
    private static SSLSocketFactory socketFactory(@Nullable String pem) {
        try {
            Collection<? extends Certificate> anchors = pem == null
                    ? null
                    : CertificateFactory.getInstance("X.509")
                            .generateCertificates(new ByteArrayInputStream(pem.getBytes(StandardCharsets.UTF_8)));
            return new SSLUtil(ChainTrustManager.standard(anchors)).createSSLSocketFactory();
        } catch (GeneralSecurityException invalid) {
            throw new IllegalArgumentException("the CA certificates cannot be used: " + invalid.getMessage());
        }
    }

    public LdapSettings settings() {
        return settings;
    }

    /** Runs an operation on the first server on which it succeeds. If it fails on all, the failure names each cause. */
    public <T> T call(LdapLoginStep.Trace trace, Operation<T> operation) throws LdapFailure {
        List<String> causes = new ArrayList<>();
        LdapLoginStep furthest = LdapLoginStep.CONNECT;
        int first = preferred;
        for (int i = 0; i < servers.size(); i++) {
            int index = (first + i) % servers.size();
            try (LDAPConnection connection = connect(servers.get(index), trace)) {
                T result = operation.run(new LdapSession(connection, layout, clock.instant()));
                preferred = index;
                return result;
            } catch (LdapFailure failure) {
                String cause = name(servers.get(index)) + ": " + failure.description();
                trace.record(failure.step(), false, cause);
                causes.add(cause);
                furthest = failure.step().compareTo(furthest) > 0 ? failure.step() : furthest;
            }
        }
        throw new LdapFailure(furthest, String.join("; ", causes));
    }

    /** Connects and binds to every server, and returns the causes for those that fail. */
    public List<String> failingServers() {
        List<String> causes = new ArrayList<>();
        for (LDAPURL server : servers) {
            try {
                connect(server, LdapLoginStep.Trace.NONE).close();
            } catch (LdapFailure failure) {
                causes.add(name(server) + ": " + failure.description());
            }
        }
        return causes;
    }

    private static String name(LDAPURL server) {
        return server.getScheme() + "://"
                + (server.getHost().contains(":") ? "[" + server.getHost() + "]" : server.getHost()) + ":"
                + server.getPort();
    }

    private LDAPConnection connect(LDAPURL server, LdapLoginStep.Trace trace) throws LdapFailure {
        if (OutboundGate.isClosed()) {
            throw new LdapFailure(LdapLoginStep.CONNECT, OutboundGate.REFUSAL);
        }
        LDAPConnectionOptions options = new LDAPConnectionOptions();
        options.setConnectTimeoutMillis(CONNECT_TIMEOUT_MILLIS);
        options.setResponseTimeoutMillis(RESPONSE_TIMEOUT_MILLIS);
        options.setUseSynchronousMode(true);
        options.setFollowReferrals(false);
        options.setSSLSocketVerifier(new HostNameSSLSocketVerifier(true));
        boolean direct = server.getScheme().equals("ldaps");
        LDAPConnection connection = direct ? new LDAPConnection(tls, options) : new LDAPConnection(options);
        LdapLoginStep step = LdapLoginStep.CONNECT;
        String bindDn = settings.get(LdapOption.BIND_DN);
        try {
            connection.connect(server.getHost(), server.getPort());
            trace.record(step, true, name(server));
            step = LdapLoginStep.TLS;
            if (useTls && !direct) {
                ResultCode result = connection
                        .processExtendedOperation(new StartTLSExtendedRequest(tls))
                        .getResultCode();
                if (!result.equals(ResultCode.SUCCESS)) {
                    throw new LDAPException(result);
                }
            }
            trace.record(step, true, useTls ? "the certificate is trusted" : "not used (--tls off)");
            step = LdapLoginStep.SERVICE_BIND;
            connection.bind(bindDn == null ? "" : bindDn, bindDn == null ? "" : settings.get(LdapOption.PASSWORD, ""));
            trace.record(step, true, bindDn == null ? "anonymous" : bindDn);
            return connection;
        } catch (LDAPException failure) {
            connection.close();
            throw explain(step, failure);
        }
    }

    private static LdapFailure explain(LdapLoginStep step, LDAPException failure) {
        // With ldaps, the LDAP library reports a failed TLS handshake as a general connect error. Certificate problems
        // can therefore be recognized only by the message text.
        String message = String.valueOf(failure.getMessage());
        if (message.contains("Hostname verification failed")) {
            return new LdapFailure(
                    LdapLoginStep.TLS,
                    "the certificate is not issued for this host name; use one of its names in --url");
        }
        if (message.contains("PKIX path")) {
            return new LdapFailure(
                    LdapLoginStep.TLS, "the certificate is not trusted (--ca-file names its CA)", failure);
        }
        if (step == LdapLoginStep.TLS || message.contains("SSL")) {
            return new LdapFailure(
                    LdapLoginStep.TLS,
                    step == LdapLoginStep.TLS ? "StartTLS failed" : "the TLS handshake failed",
                    failure);
        }
        // When its timeout expires, the library closes the socket, and reports only that.
        if (step == LdapLoginStep.CONNECT && (message.contains("Socket closed") || message.contains("timeout"))) {
            return new LdapFailure(step, "cannot connect: no answer within " + CONNECT_TIMEOUT_MILLIS / 1_000 + " s");
        }
        return new LdapFailure(
                step,
                step == LdapLoginStep.CONNECT
                        ? "cannot connect"
                        : "the bind of the service account (--bind-dn, --password-file) failed",
                failure);
    }
}
