package org.trestle.feature.federation.admin;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.federation.Federation;
import org.trestle.feature.federation.FederationAdminOperations;
import org.trestle.feature.federation.FederationSettings;
import org.trestle.feature.federation.link.OutboundLinks;
import org.trestle.feature.federation.policy.FederatedDomains;
import org.trestle.feature.federation.policy.FederationMode;
import org.trestle.feature.federation.policy.FederationStore;
import org.trestle.feature.federation.stream.FederationTls;
import org.trestle.net.SniKeyManager;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.config.ProxyProtocolConfig;
import org.trestle.runtime.ports.ListenAddresses;

/** Registers federation with other XMPP servers with the node. The XMPP server runs the links while it is enabled. */
public final class FederationCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .serverDomains(FederatedDomains::of)
            .commands(
                    "xmpp federation",
                    FederationCommands::definitions,
                    (node, parts) ->
                            new FederationCommands(node.cluster(), node.settings(), parts.survey, parts.hasEdges))
            .commands(
                    "xmpp federation links, probe server",
                    FederationLinkCommands::definitions,
                    (node, parts) -> new FederationLinkCommands(
                            new FederationStore(node.cluster().tables()), node.settings(), parts.survey, parts.local))
            .install((node, parts) -> node.hooks()
                    .add(new FederationSubsystem(node.cluster(), node.settings(), parts.survey, parts.local)))
            .settings(FederationSections::all)
            .options(FederationCapability::proxies)
            .table("federation", CONFIGURATION)
            .liveTable("federation-links", "It names the node that has each open connection to another server.")
            .metric(
                    "federation.events",
                    "Stanzas exchanged with other servers, and connections to and from them, by `event`.")
            .metric("federation.streams", "Authenticated streams with other servers.")
            .limits(() -> List.of(OutboundLinks.FEDERATION_QUEUES, OutboundLinks.FEDERATION_LINKS))
            .contacts((node, parts) -> new FederationStore(node.cluster().tables()).mode() == FederationMode.OFF
                    ? Stream.empty()
                    : Stream.of("other XMPP servers, in the name of its domains"))
            .build();

    private FederationCapability() {}

    private static ProxyProtocolConfig proxies(Options options) throws ConfigurationException {
        return ProxyProtocolConfig.read(options, "trestle.proxy-protocol.server");
    }

    /**
     * What the links to other servers need besides the context.
     *
     * @param edges connects to an address through an edge
     * @param running supplies the service of this node, or null while XMPP is not running
     * @param xmppServer receives the settings with which the XMPP server federates on its listen addresses
     */
    public record Dependencies(
            SniKeyManager keys,
            DnsResolver resolver,
            ConnectionResourceBudgets buffers,
            BiFunction<InetSocketAddress, EventLoop, CompletionStage<Channel>> edges,
            BooleanSupplier hasEdges,
            Supplier<@Nullable Federation> running,
            Consumer<Function<ListenAddresses, @Nullable FederationSettings>> xmppServer) {}

    /** The service of this node, and the survey of all nodes, which the commands and the checks share. */
    public static final class Parts {
        private final Supplier<@Nullable FederationAdminOperations> local;
        private final FederationStatusCollector survey;
        private final BooleanSupplier hasEdges;

        /** @param local supplies the service of this node, or null while XMPP is not running */
        public Parts(Cluster cluster, Supplier<@Nullable FederationAdminOperations> local, BooleanSupplier hasEdges) {
            this.local = local;
            this.survey = new FederationStatusCollector(cluster, local);
            this.hasEdges = hasEdges;
        }
    }

    /** Connects the XMPP server and the shared port to other servers. */
    public static Parts connect(NodeContext node, Dependencies uses) throws IOException, ConfigurationException {
        NodeConfig config = node.config();
        FederationTls tls = new FederationTls(uses.keys(), config.tlsProvider());
        FederationNetworkAdapter network = new FederationNetworkAdapter(
                config.listen().server(), proxies(node.options()), uses.resolver(), tls, uses.edges());
        uses.xmppServer().accept(listening -> network.settings(listening, uses.buffers()));

        NodeHooks hooks = node.hooks();
        hooks.parts()
                .provide(FederationSharedPortProtocol.class, new FederationSharedPortProtocol(tls, uses.running()));
        hooks.closeWithNode("federation lookups", network);
        return new Parts(node.cluster(), uses.running()::get, uses.hasEdges());
    }
}
