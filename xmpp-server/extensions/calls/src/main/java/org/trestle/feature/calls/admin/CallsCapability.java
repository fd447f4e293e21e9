package org.trestle.feature.calls.admin;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;
import static org.trestle.cluster.api.TableKind.DURABLE_STATE;

import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.admin.capability.SiteService;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.admin.web.pages.BrowserFailoverHosts;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.calls.CallsFeature;
import org.trestle.feature.calls.join.BridgeChooser;
import org.trestle.feature.calls.join.CallLocator;
import org.trestle.feature.calls.join.CallRates;
import org.trestle.feature.calls.join.JoinPageSettings;
import org.trestle.feature.calls.join.JoinRoute;
import org.trestle.feature.calls.live.CallAdmission;
import org.trestle.feature.calls.live.CallEventQueue;
import org.trestle.feature.calls.live.RevokedGuestCleaner;
import org.trestle.feature.calls.live.SilentCallCleaner;
import org.trestle.feature.calls.quality.CallQualityFeature;
import org.trestle.feature.calls.quality.QualityReportHandler;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.feature.calls.space.SavedSpaceRows;
import org.trestle.protocol.call.BridgeRates;
import org.trestle.runtime.ports.NodeListQuery;
import org.trestle.xmpp.handover.AdmissionRequestStore;
import org.trestle.xmpp.handover.CallRecordStore;
import org.trestle.xmpp.policy.DrainingSites;

/** Registers spaces, the calls in them and the join page with the node. */
public final class CallsCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .feature(CallsFeature::new)
            .feature(CallQualityFeature::new)
            .commands("space", MeetingSpaceCommands::definitions, node -> new MeetingSpaceCommands(stores(node)))
            .commands("space branding", JoinPageCommands::definitions, node -> new JoinPageCommands(stores(node)))
            .commands("call", LiveCallCommands::definitions, node -> new LiveCallCommands(stores(node)))
            .commands("call quality", CallQualityCommands::definitions, node -> new CallQualityCommands(stores(node)))
            .commands(
                    "bridge",
                    BridgeSetupCommands::definitions,
                    (node, parts) -> new BridgeSetupCommands(new BridgeSetupCommands.Parts(
                            stores(node), node.callBridges(), node.config().data(), parts.nodes())))
            .install(CallsCapability::install)
            .settings(SpaceSections::all)
            .table("spaces", CONFIGURATION)
            .backupRule(new SavedSpaceRows())
            .table("space-addresses", CONFIGURATION)
            .table("guest-policy", CONFIGURATION)
            .table("join-page-images", CONFIGURATION)
            // Backups contain the guests' accounts, so they also need the rows that confine and revoke them.
            .table("of-account.guest-admission", DURABLE_STATE)
            .table(AdmissionRequestStore.TABLE, DURABLE_STATE)
            .liveTable(
                    "of-account.newest-space",
                    "It only serializes concurrent creations. The quota counts the saved spaces.")
            .liveTable("space-hosts", "Each call bridge announces itself again when it connects.")
            .liveTable(
                    "calls",
                    "A running call ends with its sessions. The saved space decides who may enter the next one.")
            .liveTable(CallEventQueue.TABLE, "Events wait here only until they are in the store, which is saved.")
            .liveTable(CallEventQueue.SPACES_TABLE, "It describes the spaces of running calls.")
            .secret(StoredSecret.of(
                            "space-links",
                            "all spaces and access methods get new links and passcodes, which their guests need; running calls continue",
                            "spaces")
                    .replacedBy(SpaceAccess::replaceAll))
            .secret(StoredSecret.of(
                    "bridge-passcodes",
                    "change the passcodes of the calls on the bridges that have a handover",
                    AdmissionRequestStore.TABLE,
                    CallRecordStore.TABLE))
            .access(SpaceAccess::grantsOf, "spaces", "of-account.guest-admission")
            .metric("calls.bridges", "Connected call bridges that host spaces, in the whole cluster.")
            .metric("calls.live", "Live calls in spaces, in the whole cluster.")
            .metric("calls.participants", "Participants of the live calls in spaces, in the whole cluster.")
            .alarmCheckedByDoctor(
                    MeetingSpaceAlarms.SPACES_UNAVAILABLE,
                    "Spaces exist, but no call bridge that hosts spaces has been connected for 30 s.")
            .limits(() -> List.of(
                    QualityReportHandler.CALL_QUALITY_REPORTS,
                    CallRates.JOIN_REQUESTS,
                    CallRates.WRONG_CALL_CREDENTIALS,
                    CallRates.WRONG_PASSCODES,
                    CallRates.GUESTS_PER_CALL,
                    CallRates.GUESTS_PER_NETWORK,
                    CallRates.GUESTS_PER_EDGE,
                    CallRates.TICKET_REQUESTS,
                    CallRates.OWN_SPACE_REQUESTS,
                    // The packaged call bridge applies these rates in its own process.
                    BridgeRates.BRIDGE_STANZAS,
                    BridgeRates.BRIDGE_INVALID_REQUESTS,
                    BridgeRates.CALL_BROADCASTS,
                    BridgeRates.CALL_CHAT_BYTES,
                    BridgeRates.CALL_OUTPUT_IN_BACKLOG))
            .build();

    private CallsCapability() {}

    /**
     * What calls need besides the context.
     *
     * @param bridges the call bridges that are connected to this node
     * @param otherNodes the hosts to which the join page fails over
     * @param nodes lists the nodes for the configuration of a new call bridge
     * @param cleanup deletes the accounts of revoked guests
     */
    public record Parts(
            CallLocator.LocalBridges bridges, BrowserFailoverHosts otherNodes, NodeListQuery nodes, Executor cleanup) {}

    private static void install(NodeContext node, Parts parts) {
        Cluster cluster = node.cluster();
        Timers timers = node.timers();
        MeetingSpaceAndCallStores stores = stores(node);

        NodeHooks hooks = node.hooks();
        hooks.addRoute(joinRoute(node, parts.bridges(), parts.otherNodes()));
        hooks.addSecrets(stores.spaces()::credentials);
        CallDrainSteps.install(hooks, stores.calls());
        DrainingSites draining = new DrainingSites(cluster);
        hooks.addSiteServices(() -> stores.calls().hosts().available().stream()
                .map(host -> new SiteService(
                        SiteService.Kind.CALL_BRIDGE,
                        host.domain(),
                        host.site(),
                        true,
                        draining.isInEffect(host.site())))
                .toList());
        hooks.addAlarms(new MeetingSpaceAlarms(cluster, timers::now, node.random(), node.metrics()));
        hooks.closeWithNode(
                "cleanup of revoked guests",
                new RevokedGuestCleaner(cluster, node.accounts(), timers, parts.cleanup(), node.metrics()));
        hooks.closeWithNode(
                "cleanup of silent calls", new SilentCallCleaner(cluster, stores.calls(), timers, node.metrics()));
    }

    /** Returns the stores of spaces and calls, which {@code /api/v1} uses too. */
    public static MeetingSpaceAndCallStores stores(NodeContext node) {
        return MeetingSpaceAndCallStores.of(
                node.cluster(),
                node.timers()::now,
                node.random(),
                () -> node.origin().certified(node.primaryDomain()));
    }

    /** Returns the URL that an operator has set for guests, or null. */
    public static @Nullable String guestUrl(NodeContext node) {
        return new GuestPolicyStore(node.cluster().tables()).get().url();
    }

    private static JoinRoute joinRoute(
            NodeContext node, CallLocator.LocalBridges bridges, BrowserFailoverHosts otherNodes) {
        Cluster cluster = node.cluster();
        Timers timers = node.timers();
        return new JoinRoute(
                new CallLocator(cluster.rpc(), cluster::members, bridges, node.settings()::serverOf),
                new BridgeChooser(cluster, () -> node.callBridges().list().size() > 1, bridges.mayReturn(), timers),
                new CallAdmission(cluster, node.callBridges(), timers::now, node.random()),
                new JoinPageSettings(cluster.tables(), node.origin()::named),
                node::primaryDomain,
                node.accounts(),
                otherNodes,
                timers::now,
                timers::nanos);
    }
}
