package org.trestle.operations.syslog;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IdnConverter;
import org.trestle.base.error.ErrorCategory;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.pki.CaBundle;
import org.trestle.runtime.settings.LocalNodeSettingsManager;
import org.trestle.runtime.settings.LocalSyslogSettings;
import org.trestle.runtime.settings.LocalSyslogSettings.Server;
import org.trestle.runtime.settings.LocalSyslogSettings.Transport;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code syslog} commands, which configure log forwarding. */
public final class SyslogCommands implements Subsystem {

    /**
     * A syslog server and the state of its sender.
     *
     * @param sender null while forwarding is disabled
     */
    private record ServerStatus(Server server, @Nullable SyslogSender sender) {
        private @Nullable String failure() {
            return sender == null ? null : sender.failure();
        }

        private String describe() {
            if (sender == null) {
                return server + "  forwarding is disabled";
            }
            return server + "  " + (failure() == null ? "reachable" : "cannot be reached: " + failure())
                    + (sender.lost() == 0 ? "" : "; lines lost: " + sender.lost());
        }
    }

    private static final OutputFields<ServerStatus> SERVER = OutputFields.of(fields -> fields.with(
                    "host", OutputSchema.TEXT, shown -> shown.server().host())
            .with("port", OutputSchema.NUMBER, shown -> shown.server().port())
            .with(
                    "transport",
                    OutputSchema.TEXT,
                    shown -> shown.server().transport().label())
            .with("sending", OutputSchema.FLAG, shown -> shown.sender() != null)
            .optional("trouble", OutputSchema.TEXT, ServerStatus::failure)
            .optional(
                    "lost",
                    OutputSchema.NUMBER,
                    shown -> shown.sender() == null ? null : shown.sender().lost()));

    private static final OutputFields<List<ServerStatus>> SERVERS = OutputFields.lines(
            "servers", SERVER, ServerStatus::describe, "no syslog servers; add one with \"syslog server add <host>\"");

    private final Syslog syslog;
    private final LocalNodeSettingsManager changes;

    public SyslogCommands(Syslog syslog, LocalNodeSettingsManager changes) {
        this.syslog = syslog;
        this.changes = changes;
    }

    @Override
    public String name() {
        return "syslog";
    }

    static List<CommandDefinition<SyslogCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "syslog server add",
                                "<host> [<port>] [<bundle>] [--transport TRANSPORT]",
                                "adds a syslog server for this node, over tcp, udp or tls; bundle: the CA of its certificate",
                                SyslogCommands::add)),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "syslog server del",
                                "<host> [<port>]",
                                "removes a syslog server from this node",
                                SyslogCommands::delete)),
                CommandDefinition.readOnly(
                        "syslog server list",
                        "",
                        "lists this node's syslog servers and whether they are reachable",
                        SERVERS,
                        (commands, request) -> commands.servers()),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "syslog enable",
                                "",
                                "starts sending the log to the syslog servers",
                                (commands, request) -> commands.enable(true))),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "syslog disable",
                                "",
                                "stops sending the log, and keeps the list of servers",
                                (commands, request) -> commands.enable(false))));
    }

    private Confirmation add(ConsoleRequest request) throws ConsoleException, IOException {
        String file = request.argumentOrNull(2);
        Transport transport = transport(request.option("--transport"), file == null ? Transport.TCP : Transport.TLS);
        if (file != null && transport != Transport.TLS) {
            throw new ConsoleException("a certificate bundle can be used only with --transport tls");
        }
        String trust = file == null ? null : CaBundle.read(request, file);
        Server server = new Server(host(request.argument(0)), port(request, transport.port()), transport, trust);
        change(state -> state.with(server));
        return changes.current().syslog().enabled()
                ? Confirmation.of(
                        "this node's log is sent to " + server + "; check the delivery with \"syslog server list\"")
                : Confirmation.of("this node's log will be sent to " + server + " after you run \"syslog enable\"");
    }

    private static Transport transport(@Nullable String word, Transport defaultValue) throws ConsoleException {
        if (word == null) {
            return defaultValue;
        }
        return Stream.of(Transport.values())
                .filter(each -> each.label().equals(word.toLowerCase(Locale.ROOT)))
                .findFirst()
                .orElseThrow(() -> new ConsoleException("\"" + word + "\" is not a transport; use tcp, udp or tls"));
    }

    private static String host(String text) throws ConsoleException {
        String host = text.startsWith("[") && text.endsWith("]")
                ? text.substring(1, text.length() - 1)
                : IdnConverter.host(text);
        if (!host.matches("[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?\\.?|[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*(%\\w+)?")) {
            throw new ConsoleException(
                    "\"" + text + "\" is not a host name or address, such as syslog.example.com; give the port as a "
                            + "separate argument");
        }
        return host;
    }

    private static int port(ConsoleRequest request, int defaultValue) throws ConsoleException {
        String text = request.argumentOrNull(1);
        if (text == null) {
            return defaultValue;
        }
        return LogViewCommands.number(text, 1, 65535, "a port");
    }

    private Confirmation delete(ConsoleRequest request) throws ConsoleException {
        String host = host(request.argument(0));
        List<Server> matching = changes.current().syslog().servers().stream()
                .filter(server -> server.host().equals(host))
                .toList();
        int port = port(request, matching.size() == 1 ? matching.get(0).port() : 0);
        if (port == 0 && matching.size() > 1) {
            throw new ConsoleException("there are several servers at " + host + "; specify the port");
        }
        if (matching.stream().noneMatch(server -> server.port() == port)) {
            throw new ConsoleException(
                    ErrorCategory.MISSING, "there is no such server; \"syslog server list\" shows them");
        }
        change(state -> state.without(host, port));
        return Confirmation.of("this node's log is no longer sent to " + host + " port " + port);
    }

    private Confirmation enable(boolean on) throws ConsoleException {
        if (on && changes.current().syslog().servers().isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, "there is no server yet; type \"syslog server add <host>\" first");
        }
        change(state -> state.withEnabled(on));
        return Confirmation.of(
                on
                        ? "this node's log is sent to its syslog servers"
                        : "this node's log is no longer sent to syslog servers");
    }

    private void change(UnaryOperator<LocalSyslogSettings> change) throws ConsoleException {
        changes.runAndWait(() -> {
            LocalSyslogSettings after = change.apply(changes.current().syslog());
            changes.saveAndApply(changes.current().withSyslog(after), () -> syslog.configure(after));
        });
    }

    private List<ServerStatus> servers() {
        List<SyslogSender> senders = syslog.senders();
        return changes.current().syslog().servers().stream()
                .map(server -> new ServerStatus(
                        server,
                        senders.stream()
                                .filter(sender -> sender.server().equals(server))
                                .findFirst()
                                .orElse(null)))
                .toList();
    }

    @Override
    public void start() {
        syslog.configure(changes.current().syslog());
    }

    @Override
    public void close() {
        syslog.close();
    }
}
