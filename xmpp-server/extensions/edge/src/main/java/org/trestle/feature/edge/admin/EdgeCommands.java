package org.trestle.feature.edge.admin;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.certificates.TlsIdentityArgumentLoader;
import org.trestle.base.address.IdnConverter;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.Plurals;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.Cluster;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.edge.protocol.EnrollmentRules;
import org.trestle.edge.protocol.EnrollmentToken;
import org.trestle.edge.protocol.TunnelIdentity;
import org.trestle.feature.domains.CertificateFields;
import org.trestle.feature.edge.EdgePublicHostname;
import org.trestle.feature.edge.EdgeRecord;
import org.trestle.feature.edge.EdgeStore;
import org.trestle.feature.edge.serve.PublicHostCertificateSelector;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.config.HostName;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CheckResult;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.ConsoleTransaction;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.pki.CertificateChain;
import org.trestle.runtime.relay.RelayAddressTracker;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code edge} commands, which enroll, drain and remove edges, publish names, and show their state. */
public final class EdgeCommands {
    private static final String PUBLISH = "--publish";

    private final Parts parts;

    /** The dependencies of the commands. */
    public record Parts(
            Cluster cluster,
            EdgeStore store,
            EdgeAdminOperations control,
            PublicHostCertificateSelector certificates,
            TlsIdentityArgumentLoader identities,
            Supplier<List<String>> domains,
            Supplier<List<String>> federatedDomains,
            RelayAddressTracker.Resolver resolver,
            SecureRandom random,
            Supplier<Instant> clock) {}

    EdgeCommands(Parts parts) {
        this.parts = parts;
    }

    public static List<CommandDefinition<EdgeCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "edge add",
                        "<name> <address> <token> [--publish NAME]",
                        "enrolls an edge with the token that its \"trestle edge init\" printed",
                        EdgeCommands::add),
                CommandDefinition.readOnly(
                        "edge status",
                        "[<name>] [--check]",
                        "shows the tunnels, ports and relay of each edge, and the published names",
                        EdgeStatusView.FIELDS,
                        EdgeCommands::status),
                CommandDefinition.readOnly(
                        "edge dns",
                        "",
                        "prints the DNS records that outside clients need",
                        PublicDnsRecords.FIELDS,
                        EdgeCommands::dns),
                CommandDefinition.readOnly(
                        "edge log",
                        "[<name>]",
                        "shows the latest log lines of the edges",
                        OutputFields.<String>lines(
                                "lines", OutputSchema.TEXT, TerminalEscaper::of, "no edge is enrolled"),
                        EdgeCommands::log),
                CommandDefinition.transaction(
                        "edge publish",
                        "<host-name> [<key-file>] [<crt-file>] [<crt-bundle>] [--force]",
                        "serves the join page under a public name through all edges, optionally with its own certificate",
                        EdgeCommands::publish),
                CommandDefinition.transaction(
                        "edge unpublish",
                        "<host-name>",
                        "stops serving a name through the edges",
                        EdgeCommands::unpublish),
                CommandDefinition.changing(
                        ChangeScope.tables(EdgeStore.EDGES),
                        CommandDefinition.transaction(
                                "edge drain",
                                "<name>",
                                "makes an edge refuse new clients and allocations",
                                (commands, request) -> commands.drain(request, true))),
                CommandDefinition.changing(
                        ChangeScope.tables(EdgeStore.EDGES),
                        CommandDefinition.transaction(
                                "edge undrain",
                                "<name>",
                                "makes a drained edge accept clients again",
                                (commands, request) -> commands.drain(request, false))),
                CommandDefinition.change(
                        "edge remove",
                        "<name>",
                        "revokes an edge, and closes its connections and allocations",
                        EdgeCommands::remove));
    }

    static List<SettingsSection<?>> settings() {
        return List.of(CertificateFields.addTo(
                        SettingsSection.<EdgePublicHostname>named(
                                "published-names",
                                SettingType.of("host", EdgeCommands::publicName),
                                node -> SettingsSection.View.of(
                                        new EdgeStore(node.cluster().tables()).published(), EdgePublicHostname::name)),
                        name -> name.generated() ? null : name.identity())
                .storedIn("edge-names")
                .put("edge publish <> <key> <certificate>")
                .remove("edge unpublish <>"));
    }

    private Confirmation add(ConsoleRequest request) throws ConsoleException {
        String name = request.argument(0).toLowerCase(Locale.ROOT);
        if (!EnrollmentRules.isValidName(name)) {
            throw new ConsoleException("\"" + request.argument(0)
                    + "\" is not a name for an edge: use up to 63 letters, digits, dots and hyphens, such as edge1");
        }
        InetSocketAddress address = address(request.argument(1));
        EnrollmentToken token;
        try {
            token = EnrollmentToken.parse(request.argument(2));
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(String.valueOf(invalid.getMessage()), invalid);
        }
        String option = request.option(PUBLISH);
        String published = option == null ? null : publicName(option);
        // Confirm that the cluster has a quorum before contacting the edge. Enrollment makes the edge trust a new key,
        // which would be lost if the cluster then failed to store it.
        Await.done(parts.cluster().tables().barrier(), Await.CHANGE_TIMEOUT);
        EdgeRecord edge = new EdgeRecord(
                name, address, token.fingerprint(), TunnelIdentity.create("trestle-cluster", parts.random()), false);
        checkNoConflict(edge);
        AdvertisedEdgeConfig profile = parts.control().enroll(edge, token.secret());
        ConsoleTransaction.run(() -> {
            checkNoConflict(edge); // Another edge may have been added during the enrollment.
            Await.appliedEverywhere(parts.cluster(), parts.store().put(edge));
            return edge;
        });
        List<String> lines = new ArrayList<>(
                List.of("the edge " + name + " is enrolled; its public address is " + profile.publicHost()));
        if (published != null) {
            lines.add(publish(request, published, null));
        }
        awaitTunnel(name);
        if (parts.store().published().isEmpty()) {
            request.progress("next, give the join page its public name: \"trestle edge publish <host-name>\"");
        }
        return new Confirmation(lines);
    }

    /**
     * Parses the address of an edge proxy's tunnel port. A host name is resolved here and only the IP address is
     * stored, so that the tunnel does not depend on DNS.
     */
    private InetSocketAddress address(String text) throws ConsoleException {
        try {
            NodeAddress given = NodeAddress.parse(text, EnrollmentRules.DEFAULT_TUNNEL_PORT);
            InetAddress literal = NetUtil.createInetAddressFromIpAddressString(given.host());
            String name = IdnConverter.requireAscii(given.host());
            if (literal == null && HostName.problem(name) != null) {
                throw new IllegalArgumentException("it is neither an IP address nor a host name");
            }
            InetAddress address = literal != null ? literal : parts.resolver().addresses(name)[0];
            if (address.isAnyLocalAddress() || address.isMulticastAddress()) {
                throw new IllegalArgumentException("it is not the address of one host");
            }
            return new InetSocketAddress(InetAddress.getByAddress(address.getAddress()), given.port());
        } catch (UnknownHostException unknown) {
            throw new ConsoleException("cannot resolve " + text + "; give the edge's inner IP address", unknown);
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(
                    "\"" + text + "\" is not the address of an edge, such as 10.0.1.5 or 10.0.1.5:5291: "
                            + invalid.getMessage(),
                    invalid);
        }
    }

    private void checkNoConflict(EdgeRecord edge) throws ConsoleException {
        List<EdgeRecord> others = parts.store().edges().stream()
                .filter(other -> !other.name().equals(edge.name()))
                .toList();
        for (EdgeRecord other : others) {
            if (other.fingerprint().equals(edge.fingerprint())
                    || other.address().equals(edge.address())) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        "this edge is already enrolled as " + other.name()
                                + "; use that name, or first run \"trestle edge remove " + other.name() + "\"");
            }
        }
        EdgeRecord namesake = parts.store().edge(edge.name());
        if (namesake != null
                && !namesake.fingerprint().equals(edge.fingerprint())
                && !namesake.address().equals(edge.address())) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the name " + edge.name() + " belongs to the edge at " + namesake.endpoint()
                            + "; choose another name, or first run \"trestle edge remove " + edge.name() + "\"");
        }
        if (others.size() >= EdgeStore.MAX_EDGES) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "there are " + EdgeStore.MAX_EDGES + " edges, which is the limit; remove one first");
        }
    }

    /**
     * Waits until this node's control link to the edge is up. The edge invalidates the enrollment token when the first
     * control link is established.
     */
    private void awaitTunnel(String name) throws ConsoleException {
        try {
            parts.control().awaitTunnel(name);
        } catch (ConsoleException late) {
            throw new ConsoleException(
                    ErrorCategory.BUSY,
                    "the edge is enrolled, but this node's tunnel is not up; \"trestle edge status\" shows the cause",
                    late);
        }
    }

    private EdgeStatusView status(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(parts.cluster(), request);
        String only =
                request.argumentOrNull(0) == null ? null : existing(request).name();
        AllEdgesStatus all = parts.control().survey();
        parts.certificates().reload();
        return new EdgeStatusView(
                new AllEdgesStatus(
                        all.edges().stream()
                                .filter(edge ->
                                        only == null || edge.edge().name().equals(only))
                                .toList(),
                        all.unresponsive()),
                parts.certificates().byName().entrySet().stream()
                        .map(name -> EdgeStatusView.Name.of(name.getKey(), name.getValue()))
                        .toList(),
                request.has(CheckResult.OPTION));
    }

    private PublicDnsRecords dns(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(parts.cluster(), request);
        return PublicDnsRecords.of(
                parts.control().survey().edges().stream()
                        .map(EdgeStatusSnapshot::link)
                        .toList(),
                parts.store().published(),
                parts.domains().get(),
                parts.federatedDomains().get());
    }

    private List<String> log(ConsoleRequest request) throws ConsoleException {
        if (request.argumentOrNull(0) != null) {
            return parts.control().log(existing(request).name());
        }
        List<String> lines = new ArrayList<>();
        for (EdgeRecord edge : parts.store().edges()) {
            try {
                parts.control().log(edge.name()).forEach(line -> lines.add(edge.name() + " " + line));
            } catch (ConsoleException silent) {
                lines.add(String.valueOf(silent.getMessage()));
            }
        }
        return lines;
    }

    private Confirmation publish(ConsoleRequest request) throws ConsoleException, IOException {
        String name = publicName(request.argument(0));
        TlsIdentityArgumentLoader.LoadedIdentity identity =
                request.arguments().size() > 1 ? parts.identities().find(request, 1, name) : null;
        String done = publish(request, name, identity);
        warnAboutSilentEdges(request);
        return Confirmation.of(done);
    }

    private String publish(
            ConsoleRequest request, String name, TlsIdentityArgumentLoader.@Nullable LoadedIdentity identity)
            throws ConsoleException {
        boolean known = parts.store().names().contains(name);
        if (known && identity == null) {
            return name + " is already published; nothing was changed";
        }
        if (!known && parts.store().names().size() >= EdgeStore.MAX_NAMES) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "there are " + EdgeStore.MAX_NAMES + " published names, which is the limit; unpublish one first");
        }
        Await.appliedEverywhere(
                parts.cluster(),
                parts.store()
                        .publish(
                                identity == null
                                        ? EdgePublicHostname.withGeneratedCertificate(
                                                name, parts.clock().get(), parts.random())
                                        : EdgePublicHostname.of(name, identity.identity())));
        parts.certificates().reload();
        ServerIdentity presented = parts.certificates().byName().get(name);
        if (presented != null && CertificateChain.isRoot(presented.certificate())) {
            request.progress("browsers will warn about the self-signed certificate of " + name
                    + " until you enable ACME or run \"trestle edge publish " + name + " <key> <crt>\"");
        }
        return name + (known ? " now uses this certificate" : " is published");
    }

    private Confirmation unpublish(ConsoleRequest request) throws ConsoleException {
        String name = publicName(request.argument(0));
        if (!parts.store().names().contains(name)) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    name + " is not published (\"trestle edge status\" shows the published names)");
        }
        Await.appliedEverywhere(parts.cluster(), parts.store().unpublish(name));
        warnAboutSilentEdges(request);
        return Confirmation.of(name + " is no longer published");
    }

    /**
     * Waits until the connected edge proxies have applied the latest change, and prints a warning for each edge that
     * has not confirmed it.
     */
    private void warnAboutSilentEdges(ConsoleRequest request) throws ConsoleException {
        for (EdgeStatusSnapshot edge : parts.control().survey().edges()) {
            if (edge.report() == null) {
                request.progress("the edge " + edge.edge().name()
                        + " has not confirmed the change; it gets it as soon as a node is connected to it");
            }
        }
    }

    private Confirmation drain(ConsoleRequest request, boolean draining) throws ConsoleException {
        String name = existing(request).name();
        Await.appliedEverywhere(parts.cluster(), parts.store().drain(name, draining));
        List<EdgeStatusSnapshot> edges = parts.control().survey().edges();
        EdgeStatusSnapshot edge = edges.stream()
                .filter(each -> each.edge().name().equals(name))
                .findFirst()
                .orElse(null);
        EdgeStatusReport report = edge == null ? null : edge.report();
        if (edge == null || report == null) {
            return Confirmation.of("the edge " + name + " will " + (draining ? "refuse" : "accept")
                    + " new clients when it is connected again");
        }
        if (!draining) {
            return Confirmation.of("the edge " + name + " accepts clients again");
        }
        if (edges.stream().noneMatch(EdgeStatusSnapshot::isServing)) {
            request.progress(
                    "no other edge is serving, so outside clients cannot connect until you run \"trestle edge undrain "
                            + name + "\"");
        }
        return Confirmation.of("the edge " + name + " refuses new clients; it still has "
                + Plurals.count(edge.clients(), "client") + " and "
                + Plurals.count(report.relay().totalAllocations(), "allocation"));
    }

    private Confirmation remove(ConsoleRequest request) throws ConsoleException {
        String name = existing(request).name();
        Await.appliedEverywhere(parts.cluster(), parts.store().remove(name));
        // The result is unused; the call waits until this node has closed its link to the removed edge.
        parts.control().survey();
        return Confirmation.of("the edge " + name
                + " is removed; the nodes close its connections and issue no more credentials for its relay");
    }

    private EdgeRecord existing(ConsoleRequest request) throws ConsoleException {
        EdgeRecord edge = parts.store().edge(request.argument(0).toLowerCase(Locale.ROOT));
        if (edge == null) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "there is no edge " + request.argument(0) + " (\"trestle edge status\" lists the edges)");
        }
        return edge;
    }

    /** Returns a host name in the form that clients send in a TLS handshake, or an IP address in its canonical form. */
    private static String publicName(String text) throws ConsoleException {
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(text);
        if (address != null) {
            return NetUtil.toAddressString(address);
        }
        String name = SubjectAltNames.ascii(text.endsWith(".") ? text.substring(0, text.length() - 1) : text);
        if (HostName.problem(name) != null) {
            throw new ConsoleException(
                    "\"" + text
                            + "\" is not a host name such as join.example.com; give it without a scheme, port, path or wildcard");
        }
        return name;
    }
}
