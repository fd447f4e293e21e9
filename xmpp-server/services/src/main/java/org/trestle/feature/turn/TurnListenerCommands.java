package org.trestle.feature.turn;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import org.trestle.admin.certificates.TlsIdentityArgumentLoader;
import org.trestle.base.address.IdnConverter;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.config.HostName;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.EnableDisableArgumentParser;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The commands {@code turn listen}, {@code tls}, {@code certs} and {@code public-ip}, which configure how clients reach
 * this node's relay.
 */
public final class TurnListenerCommands {
    private final TlsIdentityArgumentLoader identities;
    private final TurnAdminOperations turn;
    private final TurnReconfigurer change;

    public TurnListenerCommands(Cluster cluster, TlsIdentityArgumentLoader identities, TurnAdminOperations turn) {
        this.identities = identities;
        this.turn = turn;
        this.change = new TurnReconfigurer(cluster, turn);
    }

    public static List<CommandDefinition<TurnListenerCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "turn listen",
                                "<interface>…",
                                "listens on these interfaces or addresses; the word none restores the configured ones",
                                TurnListenerCommands::listen)),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "turn tls",
                                "<port>",
                                "sets the port for TLS and DTLS; none: no separate port",
                                TurnListenerCommands::tls)),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "turn name",
                                "<name>",
                                "sets the name advertised to browsers for TLS; none: a name in the certificate that "
                                        + "resolves to this relay",
                                TurnListenerCommands::name)),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "turn certs",
                                "<key-file> [<crt-file>] [<crt-bundle>] [--force]",
                                "installs the relay's key and certificate from local files or \"pki list\"; none: "
                                        + "use the node's",
                                TurnListenerCommands::certs)),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "turn public-ip",
                                "<address>",
                                "sets the address that clients see behind a 1:1 NAT, or a DNS name that is looked up regularly; none: the relay's own",
                                TurnListenerCommands::publicIp)),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "turn high_capacity_mode",
                                "<enable|disable>",
                                "accepted for compatibility with old scripts; the relay always uses every core",
                                TurnListenerCommands::capacity)),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "turn delete public-ip",
                                "",
                                "the same as \"turn public-ip none\"",
                                (commands, request) -> commands.publicAddress(""))));
    }

    private Confirmation listen(ConsoleRequest request) throws ConsoleException {
        boolean none = request.isNone();
        if (request.arguments().isEmpty()) {
            throw new ConsoleException("an argument is missing; usage: turn listen <interface>…");
        }
        String ended = change.apply(change.now().withListen(none ? null : request.arguments()));
        return Confirmation.of("listening on " + String.join(" ", turn.status().listening()) + ended);
    }

    private Confirmation tls(ConsoleRequest request) throws ConsoleException {
        String word = request.argument(0);
        if (request.isNone()) {
            String ended = change.apply(change.now().withTlsPort(0));
            return Confirmation.of(
                    "no separate port for TLS; port " + turn.status().port() + " accepts TLS too" + ended);
        }
        int port = port(word);
        String ended = change.apply(change.now().withTlsPort(port));
        return Confirmation.of("TLS and DTLS on port " + port + ended);
    }

    private Confirmation name(ConsoleRequest request) throws ConsoleException {
        String word = request.argument(0);
        if (request.isNone()) {
            change.apply(change.now().withName(""));
            return Confirmation.of("advertising a name of the certificate for TLS, if one resolves to this relay");
        }
        String name = IdnConverter.host(word);
        String problem = HostName.problem(name);
        if (problem != null) {
            throw new ConsoleException("\"" + word + "\" " + problem + "; nothing was changed");
        }
        change.apply(change.now().withName(name));
        String advice = TlsHostnameAdvisor.advice(turn.status());
        return Confirmation.of(
                "advertising " + name + " to clients for TLS" + (advice == null ? "" : "; but " + advice));
    }

    private static int port(String word) throws ConsoleException {
        try {
            int port = Integer.parseInt(word);
            if (port >= 1 && port <= 65535) {
                return port;
            }
        } catch (NumberFormatException notANumber) {
            throw new ConsoleException("\"" + word + "\" is not a port; usage: turn tls <port>, or none", notANumber);
        }
        throw new ConsoleException("a port is 1 to 65535, not " + word);
    }

    private Confirmation capacity(ConsoleRequest request) throws ConsoleException {
        if (EnableDisableArgumentParser.read(request)) {
            return Confirmation.of("the relay always uses every core of this host");
        }
        throw new ConsoleException("the relay always uses every core of this host and has no other mode; "
                + "trestle.turn.quotas limits its load; nothing was changed");
    }

    private Confirmation publicIp(ConsoleRequest request) throws ConsoleException {
        String word = request.argument(0);
        if (request.isNone()) {
            return publicAddress("");
        }
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(word);
        if (address == null) {
            String name = IdnConverter.host(word);
            if (!HostName.isResolvable(name)) {
                throw new ConsoleException(
                        "\"" + word + "\" is neither an IP address nor a host name; nothing was changed");
            }
            return publicAddress(name);
        }
        if (address.isAnyLocalAddress() || address.isMulticastAddress()) {
            throw new ConsoleException(word + " is not the address of a single host; nothing was changed");
        }
        if (address.isLoopbackAddress() || address.isLinkLocalAddress()) {
            throw new ConsoleException(word + " cannot be reached from other networks; nothing was changed");
        }
        return publicAddress(word);
    }

    private Confirmation publicAddress(String address) throws ConsoleException {
        String ended = change.apply(change.now().withPublicAddress(address));
        return Confirmation.of(
                (address.isEmpty() ? "clients see the relay's own address" : "clients see " + address) + ended);
    }

    private Confirmation certs(ConsoleRequest request) throws ConsoleException, IOException {
        if (request.isNone()) {
            change.apply(change.now().withCertificate(null));
            return Confirmation.of("the relay uses the certificate of the node: "
                    + turn.status().certificateFile());
        }
        TlsIdentityArgumentLoader.LoadedIdentity found = identities.find(request, 0, null);
        String advertised = turn.status().tlsName();
        if (!advertised.isEmpty() && !found.identity().covers(advertised)) {
            request.progress(TlsHostnameAdvisor.uncovered(found.identity().certificateFile(), advertised));
        }
        change.apply(change.now().withCertificate(identities.install(request, found)));
        return Confirmation.of("Key and certificate pair match");
    }
}
