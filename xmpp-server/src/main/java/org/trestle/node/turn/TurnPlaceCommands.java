package org.trestle.node.turn;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.config.HostName;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Done;
import org.trestle.node.console.Request;
import org.trestle.node.console.Switch;
import org.trestle.node.console.Verb;
import org.trestle.node.pki.Identities;
import org.trestle.node.shell.ConsoleException;

/**
 * The commands {@code turn listen}, {@code tls}, {@code certs} and {@code public-ip}, which configure how clients reach
 * this node's relay.
 */
public final class TurnPlaceCommands {
    private final Identities identities;
    private final TurnControl turn;
    private final TurnChange change;

    public TurnPlaceCommands(Cluster cluster, Identities identities, TurnControl turn) {
        this.identities = identities;
        this.turn = turn;
        this.change = new TurnChange(cluster, turn);
    }

    public List<Verb<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<TurnPlaceCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "turn listen",
                        "<interface>…",
                        "listens on these interfaces or addresses; none: as configured",
                        TurnPlaceCommands::listen),
                CommandDefinition.change(
                        "turn tls",
                        "<port>",
                        "sets the port for TLS and DTLS; none: no separate port",
                        TurnPlaceCommands::tls),
                CommandDefinition.change(
                        "turn name",
                        "<name>",
                        "sets the name advertised to browsers for TLS; none: a name in the certificate that "
                                + "resolves to this relay",
                        TurnPlaceCommands::name),
                CommandDefinition.change(
                        "turn certs",
                        "<key-file> [<crt-file>] [<crt-bundle>] [--force]",
                        "installs the relay's key and certificate from local files or \"pki list\"; none: "
                                + "use the node's",
                        TurnPlaceCommands::certs),
                CommandDefinition.change(
                        "turn public-ip",
                        "<address>",
                        "sets the address that clients see behind a 1:1 NAT; none: the relay's own",
                        TurnPlaceCommands::publicIp),
                CommandDefinition.change(
                        "turn high_capacity_mode",
                        "<enable|disable>",
                        "accepted for compatibility with old scripts; the relay always uses every core",
                        TurnPlaceCommands::capacity),
                CommandDefinition.change(
                        "turn delete public-ip",
                        "",
                        "like turn public-ip none",
                        (commands, request) -> commands.publicAddress("")));
    }

    private Done listen(Request request) throws ConsoleException {
        boolean none = request.isNone();
        if (request.arguments().isEmpty()) {
            throw new ConsoleException("an argument is missing; usage: turn listen <interface>…");
        }
        String ended = change.to(change.now().withListen(none ? null : request.arguments()));
        return Done.of("listening on " + String.join(" ", turn.relaying().listening()) + ended);
    }

    private Done tls(Request request) throws ConsoleException {
        String word = request.argument(0);
        if (request.isNone()) {
            String ended = change.to(change.now().withTlsPort(0));
            return Done.of("no separate port for TLS; port " + turn.relaying().port() + " accepts TLS too" + ended);
        }
        int port = port(word);
        String ended = change.to(change.now().withTlsPort(port));
        return Done.of("TLS and DTLS on port " + port + ended);
    }

    private Done name(Request request) throws ConsoleException {
        String word = request.argument(0);
        if (request.isNone()) {
            change.to(change.now().withName(""));
            return Done.of("advertising a name of the certificate for TLS, if one resolves to this relay");
        }
        String complaint = HostName.complaint(word);
        if (complaint != null) {
            throw new ConsoleException("\"" + word + "\" " + complaint + "; nothing was changed");
        }
        change.to(change.now().withName(word));
        String advice = TurnNames.advice(turn.relaying());
        return Done.of("advertising " + word + " to clients for TLS" + (advice == null ? "" : "; but " + advice));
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

    private Done capacity(Request request) throws ConsoleException {
        if (Switch.read(request)) {
            return Done.of("the relay always uses every core of this host");
        }
        throw new ConsoleException("the relay always uses every core of this host and has no other mode; "
                + "trestle.turn.quotas limits its load; nothing was changed");
    }

    private Done publicIp(Request request) throws ConsoleException {
        String word = request.argument(0);
        if (request.isNone()) {
            return publicAddress("");
        }
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(word);
        if (address == null) {
            throw new ConsoleException("\"" + word + "\" is not an IPv4 or IPv6 address; names are not looked up");
        }
        if (address.isAnyLocalAddress() || address.isMulticastAddress()) {
            throw new ConsoleException(word + " is not the address of a single host; nothing was changed");
        }
        if (address.isLoopbackAddress() || address.isLinkLocalAddress()) {
            throw new ConsoleException(word + " cannot be reached from other networks; nothing was changed");
        }
        return publicAddress(word);
    }

    private Done publicAddress(String address) throws ConsoleException {
        String ended = change.to(change.now().withPublicAddress(address));
        return Done.of((address.isEmpty() ? "clients see the relay's own address" : "clients see " + address) + ended);
    }

    private Done certs(Request request) throws ConsoleException, IOException {
        if (request.isNone()) {
            change.to(change.now().withCertificate(null));
            return Done.of("the relay uses the certificate of the node: "
                    + turn.relaying().certificateFile());
        }
        if (request.arguments().size() == 1) {
            throw new ConsoleException(
                    "the certificate is missing; usage: turn certs <key-file> <crt-file> [<crt-bundle>], or turn certs"
                            + " none");
        }
        Identities.Found found = identities.find(request, 0, null);
        String told = turn.relaying().tlsName();
        if (!told.isEmpty() && !found.identity().covers(told)) {
            request.progress(TurnNames.uncovered(found.identity().certificateFile(), told));
        }
        change.to(change.now().withCertificate(identities.install(request, found)));
        return Done.of("Key and certificate pair match");
    }
}
