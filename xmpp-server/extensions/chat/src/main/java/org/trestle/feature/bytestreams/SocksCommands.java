package org.trestle.feature.bytestreams;

import io.netty.util.NetUtil;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.base.address.IdnConverter;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp socks} commands. This class also stops the SOCKS5 proxy when the node shuts down. */
public final class SocksCommands implements Subsystem {
    private static final int DEFAULT_PORT = 443;

    private record Status(SocksProxy.@Nullable StreamHost address, int connections) {}

    private static final OutputFields<Status> STATUS = OutputFields.of(fields -> fields.with(
                    "Offered", "offered", OutputSchema.FLAG, status -> status.address() != null)
            .optional(
                    "Host",
                    "host",
                    OutputSchema.TEXT,
                    status -> status.address() == null ? null : status.address().host())
            .optional(
                    "Port",
                    "port",
                    OutputSchema.NUMBER,
                    status -> status.address() == null ? null : status.address().port())
            .with("Connections", "connections", OutputSchema.NUMBER, Status::connections));

    private final SocksProxy proxy;

    public SocksCommands(SocksProxy proxy) {
        this.proxy = proxy;
    }

    @Override
    public String name() {
        return "SOCKS5 proxy";
    }

    public static List<CommandDefinition<SocksCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp socks status",
                        "",
                        "shows the address of the SOCKS5 proxy for file transfers, and its connections on this node",
                        STATUS,
                        (commands, request) -> new Status(
                                commands.proxy.isOffered() ? commands.proxy.address(false) : null,
                                commands.proxy.connections())),
                CommandDefinition.transaction(
                        "xmpp socks enable",
                        "",
                        "offers the SOCKS5 proxy to users",
                        (commands, request) -> commands.enable(true)),
                CommandDefinition.transaction(
                        "xmpp socks disable",
                        "",
                        "stops offering the SOCKS5 proxy; running transfers continue",
                        (commands, request) -> commands.enable(false)),
                CommandDefinition.transaction(
                        "xmpp socks address",
                        "<host> [<port>]",
                        "sets the advertised address of the SOCKS5 proxy; none restores the default",
                        SocksCommands::address));
    }

    static List<SettingsSection<?>> settings() {
        return List.of(SettingsSection.<ProxySettingsStore.Settings>single(
                        "socks", node -> new ProxySettingsStore(node.cluster().tables()).get())
                .storedIn("socks-proxy")
                .field("enabled", SettingType.FLAG, ProxySettingsStore.Settings::enabled)
                .field(
                        "host",
                        SettingType.of("host", SocksCommands::host).orNone(),
                        proxy ->
                                proxy.address() == null ? null : proxy.address().host())
                .field(
                        "port",
                        SettingType.number(1, 65535),
                        proxy ->
                                proxy.address() == null ? null : proxy.address().port())
                .check(proxy -> {
                    if (proxy.gives("port") && proxy.text("host").isEmpty()) {
                        throw new ConsoleException("a port needs a host");
                    }
                })
                .change("xmpp socks address none")
                .when("host", "")
                .change("xmpp socks address <host> <port>")
                .toggle("enabled", "xmpp socks enable", "xmpp socks disable"));
    }

    private Confirmation enable(boolean on) throws ConsoleException {
        return save(new ProxySettingsStore.Settings(on, proxy.settings.get().address()));
    }

    private static String host(String typed) throws ConsoleException {
        String host = IdnConverter.host(typed.strip()).toLowerCase(Locale.ROOT).replaceFirst("^\\[(.*)]$", "$1");

        if (!NetUtil.isValidIpV6Address(host) && !host.matches("[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?")) {
            throw new ConsoleException(
                    "\"" + typed
                            + "\" is not a host name or address, such as xmpp.example.com; give the port as a separate argument");
        }
        return host;
    }

    private Confirmation address(ConsoleRequest request) throws ConsoleException {
        String host = host(request.argument(0));
        String port = request.argumentOrNull(1);
        return save(new ProxySettingsStore.Settings(
                proxy.settings.get().enabled(),
                request.isNone()
                        ? null
                        : new SocksProxy.StreamHost(
                                host, port == null ? DEFAULT_PORT : PageOptions.number("the port", port, 1, 65535))));
    }

    private Confirmation save(ProxySettingsStore.Settings settings) throws ConsoleException {
        Await.appliedEverywhere(proxy.cluster(), proxy.settings.save(settings));
        if (proxy.isOffered()) {
            SocksProxy.StreamHost address = proxy.address(false);
            return Confirmation.of(
                    "this node offers the SOCKS5 proxy at " + address.host() + " port " + address.port());
        }
        return Confirmation.of(
                settings.enabled()
                        ? "the SOCKS5 proxy will be offered when all nodes have been upgraded and this node has an HTTPS port"
                        : "the SOCKS5 proxy is disabled");
    }

    @Override
    public void close() {
        proxy.close();
    }
}
