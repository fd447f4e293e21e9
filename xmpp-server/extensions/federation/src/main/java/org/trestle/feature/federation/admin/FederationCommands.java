package org.trestle.feature.federation.admin;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.dns.SrvTargets;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.base.address.IpNetwork;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.pki.PemText;
import org.trestle.feature.federation.policy.DomainRule;
import org.trestle.feature.federation.policy.FederationLimit;
import org.trestle.feature.federation.policy.FederationMode;
import org.trestle.feature.federation.policy.FederationPolicy;
import org.trestle.feature.federation.policy.FederationStore;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.stream.ClientHeader;

/** The commands that show and change the cluster-wide settings of federation. */
final class FederationCommands {
    private static final int MAX_RULES = 10_000;
    private static final int MAX_AUTHORITIES = 50;
    private static final int MAX_NETWORKS = 100;
    private static final int MAX_AUTHORITY_BYTES = 64 * 1024;
    private static final Pattern ROUTE = Pattern.compile("(?:\\[([^]]+)]|([^:\\s]+))(?::(\\d{1,5}))?");

    private static final OutputFields<DomainRule> RULE =
            OutputFields.of(fields -> fields.with("domain", OutputSchema.TEXT, DomainRule::domain)
                    .with("allowed", OutputSchema.FLAG, DomainRule::allowed)
                    .with("route", OutputSchema.TEXT, DomainRule::route)
                    .with("verifyCertificate", OutputSchema.FLAG, DomainRule::verifyCertificate)
                    .with("bidirectional", OutputSchema.FLAG, DomainRule::bidirectional));

    private static final OutputFields<FederationPolicy> POLICY = OutputFields.of(fields -> fields.with(
                    "Mode", "mode", OutputSchema.TEXT, policy -> policy.mode().label())
            .with("rules", OutputSchema.list(RULE), FederationCommands::rules)
            .with(
                    "Rule",
                    "ruleDescriptions",
                    OutputSchema.column(OutputSchema.TEXT),
                    policy -> rules(policy).stream()
                            .map(FederationCommands::describe)
                            .toList())
            .with("Private networks", "networks", OutputSchema.list(OutputSchema.TEXT), FederationPolicy::networks)
            .with(
                    "Additional CAs",
                    "authorities",
                    OutputSchema.list(OutputSchema.TEXT),
                    policy -> policy.authorities().keySet())
            .with("Outbound path", "outbound", OutputSchema.TEXT, policy -> policy.throughEdge() ? "edge" : "direct"));

    private static final OutputFields<List<Map.Entry<FederationLimit, Integer>>> LIMITS = OutputFields.lines(
            "limits",
            OutputFields.<Map.Entry<FederationLimit, Integer>>of(fields -> fields.with(
                            "name", OutputSchema.TEXT, limit -> limit.getKey().label())
                    .with("value", OutputSchema.NUMBER, Map.Entry::getValue)
                    .with(
                            "default",
                            OutputSchema.NUMBER,
                            limit -> limit.getKey().defaultValue())
                    .with(
                            "description",
                            OutputSchema.TEXT,
                            limit -> limit.getKey().description())),
            limit -> String.format(
                    Locale.ROOT,
                    "%-23s %7d  %s",
                    limit.getKey().label(),
                    limit.getValue(),
                    limit.getKey().description()),
            "");

    private final Cluster cluster;
    private final ClusterWideSettingsStore settings;
    private final FederationStore store;
    private final FederationStatusCollector survey;
    private final BooleanSupplier hasEdges;

    FederationCommands(
            Cluster cluster,
            ClusterWideSettingsStore settings,
            FederationStatusCollector survey,
            BooleanSupplier hasEdges) {
        this.cluster = cluster;
        this.settings = settings;
        this.store = new FederationStore(cluster.tables());
        this.survey = survey;
        this.hasEdges = hasEdges;
    }

    static List<CommandDefinition<FederationCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp federation",
                        "",
                        "shows the settings for exchanging stanzas with other servers",
                        POLICY,
                        FederationCommands::show),
                CommandDefinition.transaction(
                        "xmpp federation mode",
                        "<mode>",
                        "sets the mode of federation: off, allow-list or open",
                        FederationCommands::mode),
                CommandDefinition.transaction(
                        "xmpp federation allow",
                        "<domain> [--route HOST] [--direct-tls] [--any-certificate] [--no-bidi]",
                        "allows a remote domain and its subdomains; --route HOST[:PORT] replaces the lookup in DNS",
                        FederationCommands::allow),
                CommandDefinition.transaction(
                        "xmpp federation deny",
                        "<domain>",
                        "refuses a remote domain and its subdomains, and closes their streams",
                        FederationCommands::deny),
                CommandDefinition.transaction(
                        "xmpp federation remove",
                        "<domain>",
                        "removes the rule for a remote domain",
                        FederationCommands::remove),
                CommandDefinition.transaction(
                        "xmpp federation ca add",
                        "<name> <file>",
                        "trusts the CAs in a file for other servers, in addition to the system's",
                        FederationCommands::addAuthority),
                CommandDefinition.transaction(
                        "xmpp federation ca remove",
                        "<name>",
                        "stops trusting a CA for other servers",
                        FederationCommands::removeAuthority),
                CommandDefinition.transaction(
                        "xmpp federation networks",
                        "<network>…",
                        "sets the private networks in which DNS may name other servers, or none",
                        FederationCommands::networks),
                CommandDefinition.transaction(
                        "xmpp federation outbound",
                        "<path>",
                        "sets the path of connections to other servers: direct or edge",
                        FederationCommands::outbound),
                CommandDefinition.readOnly(
                        "xmpp federation limits",
                        "",
                        "lists the limits of federation",
                        LIMITS,
                        FederationCommands::limits),
                CommandDefinition.transaction(
                        "xmpp federation limit",
                        "<name> <value>",
                        "changes a limit of federation; the value \"default\" restores it",
                        FederationCommands::limit));
    }

    private static List<DomainRule> rules(FederationPolicy policy) {
        return policy.rules().values().stream()
                .sorted(Comparator.comparing(DomainRule::domain))
                .toList();
    }

    private static String describe(DomainRule rule) {
        return (rule.allowed() ? "allow " : "deny ")
                + rule.domain()
                + (rule.route() == null ? "" : ", route " + rule.route())
                + (rule.verifyCertificate() ? "" : ", any certificate")
                + (rule.bidirectional() ? "" : ", no bidirectional streams");
    }

    private FederationPolicy show(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return store.read();
    }

    private void commit(Supplier<CompletionStage<Tables.Outcome>> change) throws ConsoleException {
        Await.appliedEverywhere(cluster, change.get());
    }

    private Confirmation mode(ConsoleRequest request) throws ConsoleException {
        FederationMode mode = FederationMode.of(request.argument(0));
        if (mode == null) {
            throw new ConsoleException("\"" + request.argument(0) + "\" is not a mode; use off, allow-list or open");
        }
        commit(() -> store.setMode(mode));
        List<String> failures = survey.query().portFailures();
        if (!failures.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the mode is " + mode.label() + ", but " + String.join("; ", failures)
                            + ": stop the program that uses the port, or change trestle.listen.server");
        }
        return Confirmation.of(
                switch (mode) {
                    case OFF -> "federation is off; its port and its streams are closed";
                    case ALLOW_LIST ->
                        "this server federates with the domains that \"xmpp federation allow <domain>\" names";
                    case OPEN ->
                        "this server federates with every domain that \"xmpp federation deny <domain>\" does not name";
                });
    }

    /** Returns the canonical form of a remote domain. */
    static String domain(String text) throws ConsoleException {
        if (text.startsWith("*.")) {
            throw new ConsoleException(
                    "a rule covers the subdomains of its domain; write " + text.substring(2) + " without the wildcard");
        }
        String domain = ClientHeader.domain(text);
        if (domain == null) {
            throw new ConsoleException("\"" + text + "\" is not a domain, such as example.org");
        }
        return domain;
    }

    private void setRule(DomainRule rule) throws ConsoleException {
        if (settings.domainNames().contains(rule.domain())) {
            throw new ConsoleException(
                    rule.domain() + " is a domain of this server; name the domain of the other server");
        }
        Map<String, DomainRule> rules = store.read().rules();
        if (rules.size() >= MAX_RULES && !rules.containsKey(rule.domain())) {
            throw new ConsoleException(
                    "there are already " + MAX_RULES + " rules; remove one with \"xmpp federation remove <domain>\"");
        }
        commit(() -> store.setRule(rule));
    }

    private Confirmation allow(ConsoleRequest request) throws ConsoleException {
        DomainRule rule = new DomainRule(
                domain(request.argument(0)),
                true,
                route(request),
                !request.has("--any-certificate"),
                !request.has("--no-bidi"));
        setRule(rule);
        return Confirmation.of("the rule is: " + describe(rule) + "; "
                + (store.read().isEnabled()
                        ? "test it with \"probe server " + rule.domain() + "\""
                        : "it has no effect until you run \"xmpp federation mode allow-list\""));
    }

    private static DomainRule.@Nullable Route route(ConsoleRequest request) throws ConsoleException {
        String text = request.option("--route");
        if (text == null) {
            if (request.has("--direct-tls")) {
                throw new ConsoleException(
                        "--direct-tls needs --route; without a route, the SRV records select direct TLS");
            }
            return null;
        }
        return route(text, request.has("--direct-tls"));
    }

    static DomainRule.Route route(String text, boolean directTls) throws ConsoleException {
        Matcher parts =
                ROUTE.matcher(NetUtil.isValidIpV6Address(text) && !text.startsWith("[") ? "[" + text + "]" : text);
        String host = !parts.matches() ? "" : Objects.requireNonNullElse(parts.group(1), parts.group(2));
        int port = host.isEmpty() || parts.group(3) == null
                ? SrvTargets.DEFAULT_SERVER_PORT
                : Integer.parseInt(parts.group(3));
        if ((!NetUtil.isValidIpV6Address(host) && ClientHeader.domain(host) == null) || port < 1 || port > 65_535) {
            throw new ConsoleException(
                    "\"" + text + "\" is not a route, such as xmpp.example.org, 10.0.0.7:5269 or [fd00::7]:5269");
        }
        return new DomainRule.Route(SubjectAltNames.ascii(host), port, directTls);
    }

    private Confirmation deny(ConsoleRequest request) throws ConsoleException {
        String domain = domain(request.argument(0));
        setRule(DomainRule.of(domain, false));
        return Confirmation.of(domain + " and its subdomains are refused");
    }

    private Confirmation remove(ConsoleRequest request) throws ConsoleException {
        String domain = domain(request.argument(0));
        if (!store.read().rules().containsKey(domain)) {
            throw new ConsoleException(
                    ErrorCategory.MISSING, "there is no rule for " + domain + "; \"xmpp federation\" lists the rules");
        }
        commit(() -> store.removeRule(domain));
        return Confirmation.of(
                "the rule is removed; " + domain + " is " + (store.read().allows(domain) ? "allowed" : "not allowed"));
    }

    static String authorityName(String name) throws ConsoleException {
        if (!name.matches("[A-Za-z0-9._-]{1,64}")) {
            throw new ConsoleException("the name of a CA has 1 to 64 letters, digits, dots, hyphens and underscores");
        }
        return name;
    }

    private Confirmation addAuthority(ConsoleRequest request) throws ConsoleException, IOException {
        String name = authorityName(request.argument(0));
        List<X509Certificate> certificates;
        try {
            certificates =
                    Certificates.read(request.argument(1), request.terminal().file(request.argument(1)));
        } catch (PkiException unusable) {
            throw new ConsoleException(String.valueOf(unusable.getMessage()), unusable);
        }
        String pem = new String(PemText.write(certificates.toArray()), StandardCharsets.US_ASCII);
        Map<String, String> existing = store.read().authorities();
        if (pem.length() > MAX_AUTHORITY_BYTES || (existing.size() >= MAX_AUTHORITIES && !existing.containsKey(name))) {
            throw new ConsoleException("at most " + MAX_AUTHORITIES + " files of " + MAX_AUTHORITY_BYTES / 1024
                    + " KiB can be added; the system's CAs are trusted already");
        }
        commit(() -> store.setAuthority(name, pem));
        return new Confirmation(certificates.stream()
                .map(each -> "other servers may have certificates from "
                        + each.getSubjectX500Principal().getName())
                .toList());
    }

    private Confirmation removeAuthority(ConsoleRequest request) throws ConsoleException {
        String name = request.argument(0);
        if (!store.read().authorities().containsKey(name)) {
            throw new ConsoleException(
                    ErrorCategory.MISSING, "there is no CA named \"" + name + "\"; \"xmpp federation\" lists them");
        }
        commit(() -> store.setAuthority(name, ""));
        return Confirmation.of("the CA " + name + " is removed; other servers must authenticate again");
    }

    private Confirmation networks(ConsoleRequest request) throws ConsoleException {
        List<IpNetwork> networks;
        try {
            networks = request.isNone()
                    ? List.of()
                    : request.arguments().stream().map(IpNetwork::of).toList();
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(String.valueOf(invalid.getMessage()), invalid);
        }
        if (networks.size() > MAX_NETWORKS) {
            throw new ConsoleException(
                    "at most " + MAX_NETWORKS + " networks can be set; combine them into larger ones");
        }
        commit(() -> store.setNetworks(networks));
        return Confirmation.of("DNS may name servers at public addresses"
                + (networks.isEmpty() ? " only" : " and in " + String.join(" ", request.arguments())));
    }

    private Confirmation outbound(ConsoleRequest request) throws ConsoleException {
        boolean edge = request.argument(0).equalsIgnoreCase("edge");
        if (!edge && !request.argument(0).equalsIgnoreCase("direct")) {
            throw new ConsoleException("\"" + request.argument(0) + "\" is not a path; use direct or edge");
        }
        if (edge && !hasEdges.getAsBoolean()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, "this cluster has no edge; add one with \"trestle edge add\" first");
        }
        commit(() -> store.setThroughEdge(edge));
        return Confirmation.of(
                edge
                        ? "the nodes connect to other servers through an edge"
                        : "the nodes connect to other servers directly");
    }

    private List<Map.Entry<FederationLimit, Integer>> limits(ConsoleRequest request) {
        FederationPolicy policy = show(request);
        return Arrays.stream(FederationLimit.values())
                .map(limit -> Map.entry(limit, policy.limit(limit)))
                .toList();
    }

    private Confirmation limit(ConsoleRequest request) throws ConsoleException {
        FederationLimit limit = FederationLimit.of(request.argument(0));
        if (limit == null) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "there is no limit named \"" + request.argument(0) + "\"; \"xmpp federation limits\" lists them");
        }
        String text = request.argument(1);
        int value = text.equalsIgnoreCase("default")
                ? limit.defaultValue()
                : text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : -1;
        if (value < limit.min() || value > limit.max()) {
            throw new ConsoleException(limit.label() + " must be a number from " + limit.min() + " to " + limit.max()
                    + ", or \"default\"");
        }
        commit(() -> store.setLimit(limit, value));
        return Confirmation.of("the limit is " + value + " " + limit.description());
    }
}
