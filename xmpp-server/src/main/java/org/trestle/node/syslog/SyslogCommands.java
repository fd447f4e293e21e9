package org.trestle.node.syslog;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.Obstacle;
import org.trestle.net.ServerTrust;
import org.trestle.node.console.Capability;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Done;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Request;
import org.trestle.node.console.Schema;
import org.trestle.node.console.Verb;
import org.trestle.node.settings.NodeChanges;
import org.trestle.node.settings.SyslogState;
import org.trestle.node.settings.SyslogState.Server;
import org.trestle.node.settings.SyslogState.Transport;
import org.trestle.node.shell.ConsoleException;

/** The {@code syslog} commands, which configure log forwarding and show recent log lines. */
public final class SyslogCommands implements Capability {

    /** @param carrier null while forwarding is disabled */
    private record Shown(Server server, @Nullable Carrier carrier) {
        private @Nullable String trouble() {
            return carrier == null ? null : carrier.trouble();
        }

        private String words() {
            if (carrier == null) {
                return server + "  forwarding is disabled";
            }
            return server + "  " + (trouble() == null ? "reachable" : "cannot be reached: " + trouble())
                    + (carrier.lost() == 0 ? "" : "; lines lost: " + carrier.lost());
        }
    }

    private static final Fields<Shown> SERVER = Fields.<Shown>of()
            .with("host", Schema.TEXT, shown -> shown.server().host())
            .with("port", Schema.NUMBER, shown -> shown.server().port())
            .with("transport", Schema.TEXT, shown -> shown.server().transport().word())
            .with("sending", Schema.FLAG, shown -> shown.carrier() != null)
            .optional("trouble", Schema.TEXT, Shown::trouble)
            .optional(
                    "lost",
                    Schema.NUMBER,
                    shown -> shown.carrier() == null ? null : shown.carrier().lost());

    private static final Fields<List<Shown>> SERVERS = Fields.lines(
            "servers", SERVER, Shown::words, "no syslog servers; add one with \"syslog server add <host>\"");

    private final Syslog syslog;
    private final NodeChanges changes;

    public SyslogCommands(Syslog syslog, NodeChanges changes) {
        this.syslog = syslog;
        this.changes = changes;
    }

    @Override
    public String name() {
        return "syslog";
    }

    @Override
    public List<Verb<?>> verbs() {
        List<Verb<?>> verbs = new ArrayList<>(CommandDefinition.bind(ownDefinitions(), this));
        verbs.addAll(new LogVerbs(syslog).verbs());
        return verbs;
    }

    public static List<CommandDefinition<?, ?>> definitions() {
        List<CommandDefinition<?, ?>> definitions = new ArrayList<>(ownDefinitions());
        definitions.addAll(LogVerbs.definitions());
        return definitions;
    }

    private static List<CommandDefinition<SyslogCommands, ?>> ownDefinitions() {
        return List.of(
                CommandDefinition.change(
                        "syslog server add",
                        "<host> [<port>] [<bundle>] [--transport TRANSPORT]",
                        "sends this node's log there, too: by tcp, udp or tls; bundle: who has signed its certificate",
                        SyslogCommands::add),
                CommandDefinition.change(
                        "syslog server del", "<host> [<port>]", "takes that back", SyslogCommands::delete),
                CommandDefinition.look(
                        "syslog server list",
                        "",
                        "shows where this node's log is sent, and whether it arrives",
                        SERVERS,
                        (commands, request) -> commands.servers()),
                CommandDefinition.change(
                        "syslog enable",
                        "",
                        "sends the log to these servers",
                        (commands, request) -> commands.enable(true)),
                CommandDefinition.change(
                        "syslog disable",
                        "",
                        "sends it to none, and keeps the list",
                        (commands, request) -> commands.enable(false)));
    }

    private Done add(Request request) throws ConsoleException, IOException {
        String file = request.argumentOrNull(2);
        Transport transport = transport(request.option("--transport"), file == null ? Transport.TCP : Transport.TLS);
        if (file != null && transport != Transport.TLS) {
            throw new ConsoleException("a certificate bundle can be used only with --transport tls");
        }
        String trust = file == null ? null : trust(request.terminal().file(file), file);
        Server server = new Server(host(request.argument(0)), port(request, transport.port()), transport, trust);
        change(state -> state.with(server));
        return changes.now().syslog().enabled()
                ? Done.of("this node's log is sent to " + server + "; check the delivery with \"syslog server list\"")
                : Done.of("this node's log will be sent to " + server + " after you run \"syslog enable\"");
    }

    private static Transport transport(@Nullable String word, Transport usual) throws ConsoleException {
        if (word == null) {
            return usual;
        }
        return Stream.of(Transport.values())
                .filter(each -> each.word().equals(word.toLowerCase(Locale.ROOT)))
                .findFirst()
                .orElseThrow(() -> new ConsoleException("\"" + word + "\" is not a transport; use tcp, udp or tls"));
    }

    private static String trust(byte[] file, String name) throws ConsoleException {
        String pem = new String(file, StandardCharsets.US_ASCII);
        try {
            if (!ServerTrust.certificates(pem).isEmpty()) {
                return pem;
            }
        } catch (GeneralSecurityException unreadable) {
            throw new ConsoleException(name + " contains no PEM certificates: " + unreadable.getMessage(), unreadable);
        }
        throw new ConsoleException(name + " contains no PEM certificates");
    }

    private static String host(String text) throws ConsoleException {
        String host = text.startsWith("[") && text.endsWith("]") ? text.substring(1, text.length() - 1) : text;
        if (!host.matches("[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?\\.?|[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*(%\\w+)?")) {
            throw new ConsoleException(
                    "\"" + text + "\" is not a host name or address, such as syslog.example.com; give the port as a "
                            + "separate argument");
        }
        return host;
    }

    private static int port(Request request, int usual) throws ConsoleException {
        String text = request.argumentOrNull(1);
        if (text == null) {
            return usual;
        }
        return LogVerbs.number(text, 1, 65535, "a port");
    }

    private Done delete(Request request) throws ConsoleException {
        String host = host(request.argument(0));
        List<Server> there = changes.now().syslog().servers().stream()
                .filter(server -> server.host().equals(host))
                .toList();
        int port = port(request, there.size() == 1 ? there.get(0).port() : 0);
        if (port == 0 && there.size() > 1) {
            throw new ConsoleException("there are several servers at " + host + "; specify the port");
        }
        if (there.stream().noneMatch(server -> server.port() == port)) {
            throw new ConsoleException(Obstacle.MISSING, "there is no such server; \"syslog server list\" shows them");
        }
        change(state -> state.without(host, port));
        return Done.of("this node's log is no longer sent to " + host + " port " + port);
    }

    private Done enable(boolean on) throws ConsoleException {
        if (on && changes.now().syslog().servers().isEmpty()) {
            throw new ConsoleException(
                    Obstacle.CONFLICT, "there is no server yet; type \"syslog server add <host>\" first");
        }
        change(state -> state.withEnabled(on));
        return Done.of(
                on
                        ? "this node's log is sent to its syslog servers"
                        : "this node's log is no longer sent to syslog servers");
    }

    private void change(UnaryOperator<SyslogState> change) throws ConsoleException {
        changes.inTurn(() -> {
            SyslogState after = change.apply(changes.now().syslog());
            changes.keep(changes.now().withSyslog(after), () -> syslog.send(after));
        });
    }

    private List<Shown> servers() {
        List<Carrier> carriers = syslog.carriers();
        return changes.now().syslog().servers().stream()
                .map(server -> new Shown(
                        server,
                        carriers.stream()
                                .filter(carrier -> carrier.server().equals(server))
                                .findFirst()
                                .orElse(null)))
                .toList();
    }

    @Override
    public void begin() {
        syslog.begin(changes.now().syslog());
    }

    @Override
    public void close() {
        syslog.close();
    }
}
