package org.trestle.node.dns;

import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.trestle.auth.Obstacle;
import org.trestle.node.console.Await;
import org.trestle.node.console.Capability;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Done;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Finding;
import org.trestle.node.console.Purpose;
import org.trestle.node.console.Request;
import org.trestle.node.console.Schema;
import org.trestle.node.console.Verb;
import org.trestle.node.dns.DnsCheck.Report;
import org.trestle.node.dns.DnsCheck.Seen;
import org.trestle.node.dns.Publication.Line;
import org.trestle.node.dns.Publication.Site;
import org.trestle.node.settings.DnsState;
import org.trestle.node.settings.DnsState.Zone;
import org.trestle.node.settings.NodeChanges;
import org.trestle.node.shell.ConsoleException;
import org.trestle.turn.journal.Printable;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;
import org.xbill.DNS.lookup.NoSuchDomainException;
import org.xbill.DNS.lookup.NoSuchRRSetException;

/** The {@code dns} commands, which configure this node's name resolution and check the records that clients need. */
public final class DnsCommands implements Capability {
    private static final String DOMAIN_AND_SERVER = "<domain> <server-ip>";

    /** @param machine the host's resolvers, which are used where no forward zone applies */
    private record Shown(DnsState state, List<String> machine) {}

    private static final Fields<Shown> SHOWN = Fields.<Shown>of()
            .with("Resolvers of the machine", "resolvers", Schema.list(Schema.TEXT), Shown::machine)
            .with(
                    "Forward zones",
                    "forwardZones",
                    Schema.column(Schema.TEXT),
                    shown -> shown.state().zones().stream()
                            .map(zone -> zone.domain() + " " + zone.server())
                            .toList())
            .with(
                    "Records of this node",
                    "records",
                    Schema.column(Schema.TEXT),
                    shown -> shown.state().records());

    private static final Fields<Record> RECORD = Fields.<Record>of()
            .with("name", Schema.TEXT, Record::getName)
            .with("type", Schema.TEXT, record -> Type.string(record.getType()))
            .with("seconds", Schema.NUMBER, Record::getTTL)
            .with("data", Schema.TEXT, Record::rdataToString);

    private static final Fields<List<Record>> RECORDS =
            Fields.lines("records", RECORD, record -> Printable.of(RecordLine.words(record)), "nothing");

    private record Expected(List<Line> lines, String browsers) {}

    private static final Fields<Line> LINE = Fields.<Line>of()
            .with("name", Schema.TEXT, Line::owner)
            .with("type", Schema.TEXT, Line::type)
            .with("seconds", Schema.NUMBER, line -> Publication.SECONDS)
            .with("data", Schema.TEXT, Line::data);

    private static final Fields<Expected> EXPECTED = Fields.<Expected>of()
            .with("records", Schema.list(LINE), Expected::lines)
            .with("browsers", Schema.TEXT, Expected::browsers)
            .said(expected -> expected.lines().stream().map(line -> line + "\n").collect(Collectors.joining()) + "; "
                    + expected.browsers() + "\n");

    private static final Fields<Seen> SEEN = Fields.<Seen>of()
            .with("stops", Schema.list(Schema.TEXT), seen -> seen.finding().stopped())
            .with("words", Schema.TEXT, seen -> seen.finding().words())
            .with("cure", Schema.TEXT, seen -> seen.finding().cure())
            .with("nodes", Schema.list(Schema.TEXT), Seen::nodes);

    private static final Fields<Report> REPORT = Fields.<Report>of()
            .with("success", Schema.FLAG, Report::isRight)
            .with("findings", Schema.list(SEEN), Report::seen)
            .with("silentNodes", Schema.list(Schema.TEXT), Report::silent)
            .said(DnsCommands::text)
            .exit(report -> report.isRight() ? 0 : 1);

    private final Parts with;
    private final SecureRandom random = new SecureRandom();

    /**
     * The dependencies of the commands.
     *
     * @param connected whether call bridges are configured and all of them are connected
     */
    public record Parts(
            NodeChanges changes, Resolver resolver, Sites sites, DnsCheck check, BooleanSupplier connected) {}

    public DnsCommands(Parts with) {
        this.with = with;
    }

    @Override
    public String name() {
        return "dns";
    }

    @Override
    public List<Verb<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<DnsCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.look(
                        "dns",
                        "",
                        "shows this node's DNS resolvers, forward zones and local records",
                        SHOWN,
                        (commands, request) -> commands.show()),
                CommandDefinition.look(
                        "dns expected",
                        "",
                        "prints the DNS records that the domain's zone needs",
                        EXPECTED,
                        (commands, request) -> commands.expected()),
                CommandDefinition.look(
                        "dns check",
                        "",
                        "queries every resolver of every node and reports wrong or stale records",
                        REPORT,
                        (commands, request) -> Await.done(commands.with.check().everywhere(), DnsCheck.PATIENCE)),
                CommandDefinition.look(
                        "dns lookup",
                        "<a|aaaa|srv> <name>",
                        "resolves a name as this node does; srv lists the targets in an order that clients "
                                + "might try",
                        RECORDS,
                        DnsCommands::lookup),
                CommandDefinition.change(
                        "dns flush", "", "clears this node's DNS cache", (commands, request) -> commands.flush()),
                CommandDefinition.change(
                        "dns add forwardzone",
                        DOMAIN_AND_SERVER,
                        "sends queries for a domain to this server; the domain . matches all other names",
                        (commands, request) -> commands.zone(request, true)),
                CommandDefinition.change(
                        "dns del forwardzone",
                        DOMAIN_AND_SERVER,
                        "removes a forward zone",
                        (commands, request) -> commands.zone(request, false)),
                CommandDefinition.change(
                        "dns add rr",
                        "<record>…",
                        "adds a local record that overrides DNS on this node",
                        (commands, request) -> commands.record(request, true)),
                CommandDefinition.change(
                        "dns del rr",
                        "<record>…",
                        "removes a local record",
                        (commands, request) -> commands.record(request, false)));
    }

    /**
     * Returns the findings. If all call bridges are connected, a finding that affects only them becomes a warning,
     * because a call bridge with a fixed node address needs no record.
     */
    @Override
    public List<Finding> findings() throws ConsoleException {
        List<Finding> found = Await.done(with.check().here().toCompletableFuture(), DnsCheck.PATIENCE);
        boolean connected = with.connected().getAsBoolean();
        return found.stream()
                .map(finding -> connected && finding.stops().equals(Set.of(Purpose.BRIDGES))
                        ? new Finding(
                                finding.layer(),
                                Set.of(),
                                finding.words()
                                        + "; the connected call bridges use a single address and cannot fail over",
                                finding.cure())
                        : finding)
                .toList();
    }

    private Shown show() {
        return new Shown(
                with.changes().now().dns(),
                with.resolver().ofMachine().stream().map(Server::words).toList());
    }

    private Site site() throws ConsoleException {
        Site site = with.sites().now();
        if (site == null) {
            throw new ConsoleException(Obstacle.CONFLICT, "there is no domain yet; type \"xmpp domain <domain-name>\"");
        }
        return site;
    }

    private Expected expected() throws ConsoleException {
        Site site = site();
        String domain = site.domains().get(0);
        String browsers = site.webPort() == 0
                ? "browsers find nothing: HTTPS is switched off (trestle.listen.web)"
                : "browsers request https://" + domain
                        + "/.well-known/host-meta: configure the web server there to forward it to port "
                        + site.webPort() + " of the nodes";
        return new Expected(Publication.lines(site), browsers);
    }

    private static String text(Report report) {
        StringBuilder text = new StringBuilder();
        for (Seen seen : report.seen()) {
            Finding finding = seen.finding();
            text.append(finding.stops().isEmpty() ? "WARNING: " : "FAILURE: ")
                    .append(Printable.of(finding.words()))
                    .append(" (seen from ")
                    .append(String.join(", ", seen.nodes()))
                    .append(")\n");
            finding.cure()
                    .lines()
                    .forEach(
                            line -> text.append("  ").append(Printable.of(line)).append('\n'));
        }
        if (report.isRight()) {
            text.append("SUCCESS: clients and call bridges find this server, whichever resolver they ask\n");
        }
        report.silent().forEach(node -> text.append(node).append(" did not answer\n"));
        return text.toString();
    }

    private Done flush() {
        with.resolver().flush();
        return Done.of(
                "cleared this node's DNS cache; resolvers on other hosts may still cache answers " + "(\"dns check\")");
    }

    private static Name named(String text) throws ConsoleException {
        try {
            return Name.fromString(text.endsWith(".") ? text : text + ".");
        } catch (TextParseException wrong) {
            throw new ConsoleException(
                    "\"" + text + "\" is not a valid DNS name, such as xmpp1.example.com: " + wrong.getMessage(),
                    wrong);
        }
    }

    private List<Record> lookup(Request request) throws ConsoleException {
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
        List<Record> found = found(name, type, with.resolver().lookup(name, type));
        return type == Type.SRV
                ? List.copyOf(
                        SrvOrder.of(found.stream().map(SRVRecord.class::cast).toList(), random))
                : found;
    }

    private List<Record> found(Name name, int type, CompletionStage<List<Record>> answer) throws ConsoleException {
        String asked = with.resolver().servers(name).stream().map(Server::words).collect(Collectors.joining(", "));
        String what = Reply.words(name) + " has no " + Type.string(type) + " record";
        try {
            List<Record> found = answer.toCompletableFuture().get(DnsCheck.PATIENCE.toSeconds(), TimeUnit.SECONDS);
            if (!found.isEmpty()) {
                return found;
            }
            throw new ConsoleException(Obstacle.MISSING, what + ", according to " + asked);
        } catch (ExecutionException nothing) {
            if (nothing.getCause() instanceof NoSuchDomainException) {
                throw new ConsoleException(
                        Obstacle.MISSING,
                        "there is no name " + Reply.words(name) + " (NXDOMAIN), according to " + asked,
                        nothing);
            }
            if (nothing.getCause() instanceof NoSuchRRSetException) {
                throw new ConsoleException(Obstacle.MISSING, what + ", according to " + asked, nothing);
            }
            throw unanswered(name, asked, nothing);
        } catch (TimeoutException silence) {
            throw unanswered(name, asked, silence);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new ConsoleException(Obstacle.BUSY, "this node is stopping", stopping);
        }
    }

    private static ConsoleException unanswered(Name name, String asked, Exception cause) {
        return new ConsoleException(
                Obstacle.BUSY,
                "cannot resolve " + Reply.words(name) + ": no usable answer from " + asked
                        + "; \"dns\" shows the configured resolvers",
                cause);
    }

    private Done zone(Request request, boolean add) throws ConsoleException {
        Name name = named(request.argument(0));
        if (add && name.isWild()) {
            String parent = Reply.words(new Name(name, 1));
            throw new ConsoleException("type \"" + parent + "\" for all names" + (parent.equals(".") ? "" : " in it")
                    + "; nothing was changed");
        }
        String domain = name.toString().toLowerCase(Locale.ROOT);
        InetSocketAddress server = Server.of(request.argument(1));
        String asked = Server.words(server);
        Zone zone = with.changes().now().dns().zones().stream()
                .filter(each ->
                        each.domain().equalsIgnoreCase(domain) && each.server().equals(asked))
                .findFirst()
                .orElse(new Zone(domain, asked));
        change(
                add,
                with.changes().now().dns().zones().contains(zone),
                "forwardzone",
                state -> add ? state.with(zone) : state.without(zone));
        String whose = domain.equals(".") ? "all names" : "names in " + Reply.words(domain);
        return Done.of(
                add ? whose + " are resolved by " + zone.server() : zone.server() + " no longer resolves " + whose);
    }

    private Done record(Request request, boolean add) throws ConsoleException {
        Record typed = RecordLine.of(String.join(" ", request.arguments()));
        // Record equality ignores the TTL and the spelling of names.
        List<String> same = with.changes().now().dns().records().stream()
                .filter(line -> RecordLine.known(line).equals(typed))
                .toList();
        String line = RecordLine.words(typed);
        change(add, !same.isEmpty(), "rr", state -> {
            DnsState others = state;
            for (String each : same) {
                others = others.without(each);
            }
            return add ? others.with(line) : others;
        });
        return Done.of(add ? "added the local record " + line : "removed the local record " + String.join(", ", same));
    }

    private void change(boolean add, boolean isThere, String what, java.util.function.UnaryOperator<DnsState> change)
            throws ConsoleException {
        if (!add && !isThere) {
            throw new ConsoleException(Obstacle.MISSING, "there is no such " + what + "; \"dns\" shows them");
        }
        with.changes()
                .inTurn(() -> with.changes()
                        .keep(
                                with.changes()
                                        .now()
                                        .withDns(change.apply(
                                                with.changes().now().dns())),
                                with.resolver()::flush));
    }
}
