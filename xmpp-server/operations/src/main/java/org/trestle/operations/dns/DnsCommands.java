package org.trestle.operations.dns;

import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.dns.DnsReply;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.admin.dns.ResolverAddress;
import org.trestle.admin.dns.SrvOrder;
import org.trestle.admin.dns.ZoneRecordFormat;
import org.trestle.base.address.IdnConverter;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.operations.dns.DnsCheck.ObservedFinding;
import org.trestle.operations.dns.DnsCheck.Report;
import org.trestle.operations.dns.ExpectedRecords.ClusterTopology;
import org.trestle.operations.dns.ExpectedRecords.ZoneRecord;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.settings.LocalDnsSettings;
import org.trestle.runtime.settings.LocalDnsSettings.Zone;
import org.trestle.runtime.settings.LocalNodeSettingsManager;
import org.trestle.runtime.shell.ConsoleException;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;
import org.xbill.DNS.lookup.NoSuchDomainException;
import org.xbill.DNS.lookup.NoSuchRRSetException;

/** The {@code dns} commands, which configure this node's name resolution and check the records that clients need. */
public final class DnsCommands implements Subsystem {
    private static final String DOMAIN_AND_SERVER = "<domain> <server-ip>";

    /**
     * The DNS settings of this node, for display.
     *
     * @param systemResolvers the host's resolvers, which are used where no forward zone applies
     */
    private record DnsSettings(LocalDnsSettings state, List<String> systemResolvers) {}

    private static final OutputFields<DnsSettings> SETTINGS = OutputFields.of(fields -> fields.with(
                    "Resolvers of this host",
                    "resolvers",
                    OutputSchema.list(OutputSchema.TEXT),
                    DnsSettings::systemResolvers)
            .with(
                    "Forward zones",
                    "forwardZones",
                    OutputSchema.column(OutputSchema.TEXT),
                    shown -> shown.state().zones().stream()
                            .map(zone -> zone.domain() + " " + zone.server())
                            .toList())
            .with(
                    "Records of this node",
                    "records",
                    OutputSchema.column(OutputSchema.TEXT),
                    shown -> shown.state().records()));

    private static final OutputFields<Record> RECORD =
            OutputFields.of(fields -> fields.with("name", OutputSchema.TEXT, Record::getName)
                    .with("type", OutputSchema.TEXT, record -> Type.string(record.getType()))
                    .with("seconds", OutputSchema.NUMBER, Record::getTTL)
                    .with("data", OutputSchema.TEXT, Record::rdataToString));

    private static final OutputFields<List<Record>> RECORDS = OutputFields.lines(
            "records", RECORD, record -> TerminalEscaper.of(ZoneRecordFormat.format(record)), "nothing");

    private record Expected(List<ZoneRecord> lines, List<ZoneRecord> optional, String browsers) {
        String text() {
            StringBuilder text = new StringBuilder();
            lines.forEach(line -> text.append(line).append('\n'));
            if (!optional.isEmpty()) {
                text.append("; if clients can reach the nodes over IPv6, publish these records too:\n");
                optional.forEach(line -> text.append("; ").append(line).append('\n'));
            }
            return text + "; " + browsers + "\n";
        }
    }

    private static final OutputFields<ZoneRecord> LINE =
            OutputFields.of(fields -> fields.with("name", OutputSchema.TEXT, ZoneRecord::owner)
                    .with("type", OutputSchema.TEXT, ZoneRecord::type)
                    .with("seconds", OutputSchema.NUMBER, line -> ExpectedRecords.TTL_SECONDS)
                    .with("data", OutputSchema.TEXT, ZoneRecord::data));

    private static final OutputFields<Expected> EXPECTED =
            OutputFields.of(fields -> fields.with("records", OutputSchema.list(LINE), Expected::lines)
                    .optional(
                            "optionalRecords",
                            OutputSchema.list(LINE),
                            expected -> expected.optional().isEmpty() ? null : expected.optional())
                    .with("browsers", OutputSchema.TEXT, Expected::browsers)
                    .withText(Expected::text));

    private static final OutputFields<ObservedFinding> SEEN = OutputFields.of(fields -> fields.with(
                    "stops",
                    OutputSchema.list(OutputSchema.TEXT),
                    seen -> seen.finding().stopped())
            .with("words", OutputSchema.TEXT, seen -> seen.finding().description())
            .with("cure", OutputSchema.TEXT, seen -> seen.finding().remedy())
            .with("nodes", OutputSchema.list(OutputSchema.TEXT), ObservedFinding::nodes)
            .with("result", OutputSchema.TEXT, seen -> seen.finding().outcome().jsonName()));

    private static final OutputFields<Report> REPORT = OutputFields.of(fields -> fields.with(
                    "success", OutputSchema.FLAG, Report::isOk)
            .with("findings", OutputSchema.list(SEEN), Report::seen)
            .with("silentNodes", OutputSchema.list(OutputSchema.TEXT), Report::unreachable)
            .with("result", OutputSchema.TEXT, report -> report.outcome().jsonName())
            .withText(DnsCommands::text)
            .exit(report -> report.isOk() ? 0 : 1));

    private final Dependencies dependencies;
    private final SecureRandom random = new SecureRandom();

    /**
     * The dependencies of the commands.
     *
     * @param connected whether call bridges are configured and all of them are connected
     */
    public record Dependencies(
            LocalNodeSettingsManager changes,
            DnsResolver resolver,
            ClusterDnsTopologyProvider topologySource,
            DnsCheck check,
            BooleanSupplier connected) {}

    public DnsCommands(Dependencies dependencies) {
        this.dependencies = dependencies;
    }

    @Override
    public String name() {
        return "dns";
    }

    public static List<CommandDefinition<DnsCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "dns",
                        "",
                        "shows this node's DNS resolvers, forward zones and local records",
                        SETTINGS,
                        (commands, request) -> commands.show()),
                CommandDefinition.readOnly(
                        "dns expected",
                        "[--public] [--site SITE]",
                        "prints the DNS records that the domain's zone needs; with --public, those of the public zone behind a NAT; "
                                + "with --site, those that send clients to that site first",
                        EXPECTED,
                        (commands, request) -> commands.expected(request.has("--public"), request.option("--site"))),
                CommandDefinition.readOnly(
                        "dns check",
                        "",
                        "queries every resolver of every node and reports wrong or stale records",
                        REPORT,
                        (commands, request) ->
                                Await.done(commands.dependencies.check().checkAllNodes(), DnsCheck.TIMEOUT)),
                CommandDefinition.readOnly(
                        "dns lookup",
                        "<a|aaaa|srv> <name>",
                        "resolves a name as this node does; srv lists the targets in an order that clients "
                                + "might try",
                        RECORDS,
                        DnsCommands::lookup),
                CommandDefinition.change(
                        "dns flush", "", "clears this node's DNS cache", (commands, request) -> commands.flush()),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "dns add forwardzone",
                                DOMAIN_AND_SERVER,
                                "sends queries for a domain to this server; the domain . matches all other names",
                                (commands, request) -> commands.zone(request, true))),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "dns del forwardzone",
                                DOMAIN_AND_SERVER,
                                "removes a forward zone",
                                (commands, request) -> commands.zone(request, false))),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "dns add rr",
                                "<record>…",
                                "adds a local record that overrides DNS on this node",
                                (commands, request) -> commands.record(request, true))),
                CommandDefinition.changing(
                        ChangeScope.Fixed.LOCAL_SETTINGS,
                        CommandDefinition.change(
                                "dns del rr",
                                "<record>…",
                                "removes a local record",
                                (commands, request) -> commands.record(request, false))));
    }

    /**
     * Returns the DNS findings. A problem that affects only call bridges is downgraded to a warning if all call bridges
     * are connected, because a call bridge that is configured with a fixed node address needs no DNS record.
     */
    @Override
    public List<DiagnosticFinding> findings() throws ConsoleException {
        List<DiagnosticFinding> found =
                Await.done(dependencies.check().checkLocally().toCompletableFuture(), DnsCheck.TIMEOUT);
        boolean connected = dependencies.connected().getAsBoolean();
        return found.stream()
                .map(finding -> connected && finding.stops().equals(Set.of(HealthCheckCategory.BRIDGES))
                        ? new DiagnosticFinding(
                                finding.layer(),
                                Set.of(),
                                finding.description()
                                        + "; all call bridges are connected, so this affects only those that look the nodes up in DNS",
                                finding.remedy())
                        : finding)
                .toList();
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of(HealthCheckCategory.LOGINS, HealthCheckCategory.BRIDGES);
    }

    private DnsSettings show() {
        return new DnsSettings(
                dependencies.changes().current().dns(),
                dependencies.resolver().systemResolvers().stream()
                        .map(ResolverAddress::format)
                        .toList());
    }

    private ClusterTopology topology(String site) throws ConsoleException {
        ClusterTopology topology = dependencies.topologySource().seenFrom(site);
        if (topology == null) {
            throw dependencies.topologySource().missingDomain();
        }
        return topology;
    }

    private Expected expected(boolean publicZone, @Nullable String site) throws ConsoleException {
        ClusterTopology topology = topology(Objects.requireNonNullElse(site, ""));
        if (site != null && (site.isEmpty() || topology.nodes().stream().allMatch(ExpectedRecords.Node::isRemote))) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "no node that serves clients has the site label \"" + site + "\"; \"site status\" lists the sites");
        }
        String domain = topology.domains().get(0);
        String browsers = topology.webPort() == 0
                ? "browsers cannot discover this server, because HTTPS is disabled (trestle.listen.web)"
                : "browsers request https://" + domain
                        + "/.well-known/host-meta: configure the web server there to forward it to port "
                        + topology.webPort() + " of the nodes";
        return publicZone
                ? new Expected(ExpectedRecords.publicLines(topology), List.of(), browsers)
                : new Expected(ExpectedRecords.lines(topology), ExpectedRecords.optionalLines(topology), browsers);
    }

    private static String text(Report report) {
        StringBuilder text = new StringBuilder();
        for (ObservedFinding seen : report.seen()) {
            DiagnosticFinding finding = seen.finding();
            text.append(
                            finding.isProblem() && finding.stops().isEmpty()
                                    ? "WARNING: "
                                    : finding.outcome().prefix())
                    .append(TerminalEscaper.of(finding.description()))
                    .append(" (seen from ")
                    .append(String.join(", ", seen.nodes()))
                    .append(")\n");
            finding.remedy()
                    .lines()
                    .forEach(line ->
                            text.append("  ").append(TerminalEscaper.of(line)).append('\n'));
        }
        if (report.isOk() && report.seen().isEmpty()) {
            text.append(
                    "SUCCESS: every resolver of every node returns the records that clients and call bridges need\n");
        }
        if (!report.unreachable().isEmpty()) {
            text.append(DiagnosticFinding.silentNodes(report.unreachable()).text());
        }
        return text.toString();
    }

    private Confirmation flush() {
        dependencies.resolver().flush();
        return Confirmation.of(
                "cleared this node's DNS cache; resolvers on other hosts may still cache answers " + "(\"dns check\")");
    }

    private static Name named(String text) throws ConsoleException {
        try {
            String name = IdnConverter.requireAscii(IdnConverter.host(text));
            return Name.fromString(name.endsWith(".") ? name : name + ".");
        } catch (TextParseException | IllegalArgumentException failure) {
            throw new ConsoleException(
                    "\"" + text + "\" is not a valid DNS name, such as xmpp1.example.com: " + failure.getMessage(),
                    failure);
        }
    }

    private List<Record> lookup(ConsoleRequest request) throws ConsoleException {
        if (NetUtil.createByteArrayFromIpAddressString(request.argument(1)) != null) {
            throw new ConsoleException(
                    request.argument(1) + " is an address; give a name to look up, such as xmpp1.example.com");
        }
        Name name = named(request.argument(1));
        int type = switch (request.argument(0)) {
            case "a" -> Type.A;
            case "aaaa" -> Type.AAAA;
            case "srv" -> Type.SRV;
            default -> throw new ConsoleException("\"" + request.argument(0) + "\" is not one of a, aaaa and srv");
        };
        List<Record> found = found(name, type, dependencies.resolver().lookup(name, type));
        return type == Type.SRV
                ? List.copyOf(
                        SrvOrder.of(found.stream().map(SRVRecord.class::cast).toList(), random))
                : found;
    }

    private List<Record> found(Name name, int type, CompletionStage<List<Record>> answer) throws ConsoleException {
        String queriedServers = dependencies.resolver().servers(name).stream()
                .map(ResolverAddress::format)
                .collect(Collectors.joining(", "));
        String subject = DnsReply.describe(name) + " has no " + Type.string(type) + " record";
        try {
            List<Record> found = answer.toCompletableFuture().get(DnsCheck.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            if (!found.isEmpty()) {
                return found;
            }
            throw new ConsoleException(ErrorCategory.MISSING, subject + ", according to " + queriedServers);
        } catch (ExecutionException exception) {
            if (exception.getCause() instanceof NoSuchDomainException) {
                throw new ConsoleException(
                        ErrorCategory.MISSING,
                        "there is no name " + DnsReply.describe(name) + " (NXDOMAIN), according to " + queriedServers,
                        exception);
            }
            if (exception.getCause() instanceof NoSuchRRSetException) {
                throw new ConsoleException(
                        ErrorCategory.MISSING, subject + ", according to " + queriedServers, exception);
            }
            throw unanswered(name, queriedServers, exception);
        } catch (TimeoutException error) {
            throw unanswered(name, queriedServers, error);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new ConsoleException(ErrorCategory.BUSY, "this node is stopping", stopping);
        }
    }

    private static ConsoleException unanswered(Name name, String queriedServers, Exception cause) {
        return new ConsoleException(
                ErrorCategory.BUSY,
                "cannot resolve " + DnsReply.describe(name) + ": no usable answer from " + queriedServers
                        + "; \"dns\" shows the configured resolvers",
                cause);
    }

    private Confirmation zone(ConsoleRequest request, boolean add) throws ConsoleException {
        Name name = named(request.argument(0));
        if (add && name.isWild()) {
            String parent = DnsReply.describe(new Name(name, 1));
            throw new ConsoleException("type \"" + parent + "\" for all names" + (parent.equals(".") ? "" : " in it")
                    + "; nothing was changed");
        }
        String domain = name.toString().toLowerCase(Locale.ROOT);
        InetSocketAddress server = ResolverAddress.of(request.argument(1));
        String queriedServers = ResolverAddress.format(server);
        Zone zone = dependencies.changes().current().dns().zones().stream()
                .filter(each ->
                        each.domain().equalsIgnoreCase(domain) && each.server().equals(queriedServers))
                .findFirst()
                .orElse(new Zone(domain, queriedServers));
        change(
                add,
                dependencies.changes().current().dns().zones().contains(zone),
                "forwardzone",
                state -> add ? state.with(zone) : state.without(zone));
        String scope = domain.equals(".") ? "all names" : "names in " + DnsReply.describe(domain);
        return Confirmation.of(
                add ? scope + " are resolved by " + zone.server() : zone.server() + " no longer resolves " + scope);
    }

    private Confirmation record(ConsoleRequest request, boolean add) throws ConsoleException {
        Record typed = ZoneRecordFormat.of(String.join(" ", request.arguments()));
        // Find the stored records that equal the typed one. The comparison ignores the TTL and the letter case of
        // names.
        List<String> same = dependencies.changes().current().dns().records().stream()
                .filter(line -> ZoneRecordFormat.parseStored(line).equals(typed))
                .toList();
        String line = ZoneRecordFormat.format(typed);
        change(add, !same.isEmpty(), "rr", state -> {
            LocalDnsSettings others = state;
            for (String each : same) {
                others = others.without(each);
            }
            return add ? others.with(line) : others;
        });
        return Confirmation.of(
                add ? "added the local record " + line : "removed the local record " + String.join(", ", same));
    }

    private void change(
            boolean add, boolean exists, String subject, java.util.function.UnaryOperator<LocalDnsSettings> change)
            throws ConsoleException {
        if (!add && !exists) {
            throw new ConsoleException(ErrorCategory.MISSING, "there is no such " + subject + "; \"dns\" shows them");
        }
        dependencies
                .changes()
                .runAndWait(() -> dependencies
                        .changes()
                        .saveAndApply(
                                dependencies
                                        .changes()
                                        .current()
                                        .withDns(change.apply(
                                                dependencies.changes().current().dns())),
                                dependencies.resolver()::flush));
    }
}
