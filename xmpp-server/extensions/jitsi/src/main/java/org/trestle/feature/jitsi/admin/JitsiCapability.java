package org.trestle.feature.jitsi.admin;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.jitsi.JitsiFeature;
import org.trestle.feature.jitsi.JitsiInstallations;
import org.trestle.feature.jitsi.JitsiService;
import org.trestle.feature.jitsi.JitsiServiceDispatcher;
import org.trestle.feature.jitsi.JitsiSwitch;
import org.trestle.feature.jitsi.avmoderation.AvModerationService;
import org.trestle.feature.jitsi.breakout.BreakoutService;
import org.trestle.feature.jitsi.endconference.EndConferenceService;
import org.trestle.feature.jitsi.filesharing.FileSharingService;
import org.trestle.feature.jitsi.filesharing.FileTokenIssuer;
import org.trestle.feature.jitsi.filesharing.FileTokenKey;
import org.trestle.feature.jitsi.lobby.LobbyService;
import org.trestle.feature.jitsi.metadata.RoomMetadataService;
import org.trestle.feature.jitsi.permissions.PermissionsService;
import org.trestle.feature.jitsi.polls.PollService;
import org.trestle.feature.jitsi.speakerstats.SpeakerStatsService;
import org.trestle.feature.jitsi.token.TokenMechanisms;
import org.trestle.feature.jitsi.token.TokenSettings;
import org.trestle.feature.muc.MucFeature;
import org.trestle.feature.turn.TurnAdminOperations;

/** Registers the rooms, services and tokens of Jitsi Meet with the node. */
public final class JitsiCapability {
    private static final String MEETING_STATE = "It describes a running Jitsi meeting, which ends with its sessions.";

    public static final Capability<TurnAdminOperations> DECLARATION = Capability.builder(TurnAdminOperations.class)
            .featureAfter(MucFeature.class, rooms -> new JitsiFeature(rooms, services()))
            .commands(
                    "xmpp jitsi",
                    JitsiCommands::definitions,
                    (node, turn) -> new JitsiCommands(
                            node.cluster(), node.accounts(), node.callBridges(), node.settings(), turn, node.random()))
            .commands("xmpp jitsi tokens", TokenCommands::definitions, node -> new TokenCommands(node.cluster()))
            .commands(
                    "xmpp jitsi",
                    MeetingSettingCommands::definitions,
                    node -> new MeetingSettingCommands(node.cluster()))
            .install(JitsiCapability::install)
            .settings(JitsiSections::all)
            .reservedDomains(JitsiInstallations::reservedDomains)
            .table("jitsi", CONFIGURATION)
            .table("jitsi-tokens", CONFIGURATION)
            .table(JitsiSwitch.TABLE, CONFIGURATION)
            .table(FileTokenKey.TABLE, CONFIGURATION)
            .liveTable("of-room.host", MEETING_STATE)
            .liveTable("of-room.begun", MEETING_STATE)
            .liveTable("of-room.av-moderation", MEETING_STATE)
            .liveTable("of-room.breakout", MEETING_STATE)
            .liveTable("of-room.files", MEETING_STATE)
            .liveTable("of-room.jingle", MEETING_STATE)
            .liveTable("of-room.metadata", MEETING_STATE)
            .liveTable(PermissionsService.INHERITED_TABLE, MEETING_STATE)
            .liveTable("of-room.polls", MEETING_STATE)
            .liveTable("of-room.speaker-stats", MEETING_STATE)
            .liveTable("of-room.votes", MEETING_STATE)
            .secret(StoredSecret.of(
                    "jitsi-tokens",
                    "if tokens are signed with a shared secret, set a new one with \"xmpp jitsi tokens enable\"",
                    "jitsi-tokens"))
            .secret(StoredSecret.of(
                    "jitsi-file-keys", "set a new key with \"xmpp jitsi files enable\"", FileTokenKey.TABLE))
            .alarm(
                    JitsiAlarms.FOCUS_MISSING,
                    "Jitsi Meet's focus has not been in its brewery room for 30 s. `about` is the domain.")
            .alarm(
                    JitsiAlarms.BRIDGE_MISSING,
                    "Jitsi Meet has had no videobridge for 30 s, or one has left without a graceful shutdown in the last 15 minutes. `about` is the domain, and in that case a slash and the bridge.")
            .alarm(
                    SharedNicknameAlarms.TYPE,
                    "Several running videobridges, Jibris or Jigasis have the same nickname, so the focus uses only one. `about` is their occupant JID in the brewery room.")
            .limits(() -> List.of(JitsiServiceDispatcher.MEETING_DATA_BYTES, FileTokenIssuer.MEETING_FILE_TOKENS))
            .contacts((node, parts) -> TokenSettings.domainsWithKeyServer(
                            node.cluster().tables())
                    .map(domain -> "the key server for the Jitsi tokens of " + domain))
            .build();

    private JitsiCapability() {}

    /**
     * Returns the services that accompany Jitsi Meet rooms. The order matters, because the rules that the services
     * impose on a meeting are applied in this order.
     */
    private static List<JitsiService> services() {
        BreakoutService breakout = new BreakoutService();
        PermissionsService permissions = new PermissionsService(breakout);
        RoomMetadataService metadata = new RoomMetadataService(permissions);
        return List.of(
                metadata,
                new LobbyService(metadata, breakout),
                new AvModerationService(metadata),
                new EndConferenceService(),
                permissions,
                new FileSharingService(permissions),
                new PollService(metadata),
                new SpeakerStatsService(),
                breakout);
    }

    private static void install(NodeContext node) {
        Cluster cluster = node.cluster();
        Timers timers = node.timers();
        node.hooks().addAlarms(new JitsiAlarms(cluster, timers::nanos));
        node.hooks().addAlarms(new SharedNicknameAlarms(cluster, timers::nanos));
        node.hooks()
                .extendMechanisms(others -> new TokenMechanisms(cluster.tables(), others, timers::now, timers::nanos));
    }
}
