package org.trestle.feature.reachability;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.feature.reachability.OutsideCheck.Subject;

/**
 * Checks a host name under which guests open the web page for joining calls. The name must lead to this cluster,
 * directly or through a proxy, and browsers must accept the certificate there. Blocking.
 *
 * @param identities the identity tokens that the cluster's nodes return at {@link #IDENTITY_PATH}
 * @param timeout the timeout for each step of a connection
 */
public record CallJoinPageHostCheck(Set<String> identities, ServerCertificateTrustCheck trust, Duration timeout) {
    /**
     * The URL path at which a node returns a token that identifies it. It is located under {@code /api/join}, so that
     * any reverse proxy that forwards the web page for joining calls forwards it too.
     */
    public static final String IDENTITY_PATH = "/api/join/identity";

    private static final int HTTPS_PORT = 443;
    private static final int MAX_PORT = 65_535;
    private static final Pattern ORIGIN = Pattern.compile("https://([a-z0-9.-]+(:\\d{1,5})?)");

    /**
     * Extracts the host and optional port from the URL at which guests join calls. Returns a list of one element, or an
     * empty list if the URL is null, contains an IPv6 address or has a path.
     */
    public static List<String> namesOf(@Nullable String url) {
        Matcher origin = ORIGIN.matcher(url == null ? "" : url.toLowerCase(Locale.ROOT));
        return origin.matches() && port(origin.group(1)) <= MAX_PORT ? List.of(origin.group(1)) : List.of();
    }

    /** Returns the host part of a {@code host[:port]} string. */
    public static String host(String joinName) {
        int colon = joinName.indexOf(':');
        return colon < 0 ? joinName : joinName.substring(0, colon);
    }

    public static int port(String joinName) {
        int colon = joinName.indexOf(':');
        return colon < 0 ? HTTPS_PORT : Integer.parseInt(joinName.substring(colon + 1));
    }

    /** Returns the result for a name that has no address. */
    public static OutsideCheck unresolved(String joinName) {
        return OutsideCheck.failed(
                Subject.JOIN_NAME,
                host(joinName),
                port(joinName),
                "the join name " + host(joinName) + " has no address in DNS",
                "publish an address record that leads to the nodes or to the proxy in front of them");
    }

    /**
     * Tests one IP address of the host name. Returns the result for the address and, if the address leads to this
     * cluster, a second result for its certificate. An address that does not answer is reported as "not verified"
     * rather than failed, because the cause may be in the caller's own network.
     */
    public List<OutsideCheck> at(String joinName, InetAddress address) {
        String name = host(joinName);
        int port = port(joinName);
        String subject = "the join name " + name + " resolves to " + NetUtil.toAddressString(address);
        String remedy = "correct the address of " + name
                + " in DNS, or make the proxy at that address forward /join and " + "/api/join to the nodes";
        try (ProbeTlsConnection connection = new ProbeTlsConnection(timeout)) {
            connection.connect(new InetSocketAddress(address, port));
            List<X509Certificate> chain = connection.startTls(name, "http/1.1");
            String response = connection.exchange(
                    "GET " + IDENTITY_PATH + " HTTP/1.1\r\nHost: " + joinName + "\r\nConnection: close\r\n\r\n",
                    identities.toArray(String[]::new));
            if (identities.stream().anyMatch(response::contains)) {
                return List.of(
                        OutsideCheck.verified(Subject.JOIN_NAME, name, port, subject + ", which leads to this cluster"),
                        trust.check(chain, name, name, port));
            }
            String status = response.lines().findFirst().orElse("nothing");
            return List.of(OutsideCheck.failed(
                    Subject.JOIN_NAME,
                    name,
                    port,
                    subject + ", which is not this cluster: the server at port " + port + " answers "
                            + TerminalEscaper.quoted(status, 60),
                    remedy));
        } catch (IOException unreachable) {
            return List.of(OutsideCheck.notVerified(
                    Subject.JOIN_NAME,
                    name,
                    port,
                    subject + ", where HTTPS on port " + port + " fails: " + ProbeTlsConnection.reason(unreachable),
                    "allow incoming TCP to port " + port + " in the firewall, or " + remedy));
        }
    }
}
