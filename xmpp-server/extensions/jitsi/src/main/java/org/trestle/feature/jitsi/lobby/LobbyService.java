package org.trestle.feature.jitsi.lobby;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.jitsi.JitsiInstallation;
import org.trestle.feature.jitsi.JitsiProtocolConstants;
import org.trestle.feature.jitsi.JitsiService;
import org.trestle.feature.jitsi.JitsiServiceContext;
import org.trestle.feature.jitsi.JitsiSwitch;
import org.trestle.feature.jitsi.JsonMessage;
import org.trestle.feature.jitsi.breakout.BreakoutService;
import org.trestle.feature.jitsi.metadata.RoomMetadataService;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomListener;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.xml.Element;

/** The lobby service. A meeting has a lobby while its room is members-only, or while it waits for its host. */
public final class LobbyService implements JitsiService {
    private final RoomMetadataService metadata;
    private final BreakoutService breakout;
    private @Nullable JitsiServiceContext meetings;
    private @Nullable HostWait hostWait;

    public LobbyService(RoomMetadataService metadata, BreakoutService breakout) {
        this.metadata = metadata;
        this.breakout = breakout;
    }

    @Override
    public String label() {
        return "lobby";
    }

    @Override
    public String type() {
        return "lobbyrooms";
    }

    @Override
    public void start(JitsiServiceContext all) {
        meetings = all;
        hostWait = new HostWait(this, all);
        all.rooms().listen(hostWait);
        all.rooms().listen(new RoomListener() {
            @Override
            public void onKicked(BareJid room, Occupant occupant, String by, boolean isHere) {
                if (isHere) {
                    denied(room, occupant, by);
                }
            }

            @Override
            public void onDestroyed(BareJid room) {
                BareJid lobby = of(room);
                // The focus abandons a meeting that nobody joins, while its guests are still waiting for the host.
                if (lobby != null && !all.isOn(JitsiSwitch.WAIT_FOR_HOST, room)) {
                    all.rooms().destroyInBackground(lobby, "The meeting has ended.");
                }
            }
        });
    }

    @Override
    public @Nullable CompletionStage<Boolean> onAuthenticated(BareJid room, FullJid client, BareJid account) {
        return hostWait().onAuthenticated(room, client, account);
    }

    HostWait hostWait() {
        return Objects.requireNonNull(hostWait);
    }

    /** Builds the element of an error that names the lobby in which the client must wait. */
    static Element address(BareJid lobby) {
        return Element.of("lobbyroom", JitsiProtocolConstants.NAMESPACE)
                .text(lobby.toString())
                .build();
    }

    JitsiServiceContext meetings() {
        return Objects.requireNonNull(meetings);
    }

    /** Returns the JID of a meeting's lobby, whether or not it exists. Returns null if the room is not a meeting. */
    @Nullable
    BareJid of(BareJid meeting) {
        JitsiInstallation installation = meetings().installations().ofMeetings(meeting.domain());
        return installation == null ? null : installation.companionRoom(meeting, label());
    }

    /** Returns the meeting that a lobby belongs to, or null if the room is not a lobby. */
    @Override
    public @Nullable BareJid meeting(BareJid lobby) {
        JitsiInstallation installation = meetings().installation(lobby);
        return installation != null && lobby.domain().equals(installation.service(label()))
                ? installation.meeting(lobby)
                : null;
    }

    private void denied(BareJid lobby, Occupant occupant, String by) {
        BareJid meeting = meeting(lobby);
        Occupant moderator = meetings().rooms().occupants(lobby).stream()
                .filter(each -> each.nick().equals(by))
                .findFirst()
                .orElse(null);
        Occupant mainOccupant =
                meeting == null || moderator == null ? null : meetings().rooms().occupant(meeting, moderator.session());
        if (meeting != null && mainOccupant != null) {
            Element notice = decision("LOBBY-ACCESS-DENIED", lobby, occupant);
            meetings().timers().after(Duration.ZERO, () -> meetings().rooms().broadcast(meeting, mainOccupant, notice));
        }
    }

    /** Builds the notification that a waiting user has been admitted or rejected. */
    static Element decision(String event, BareJid lobby, Occupant occupant) {
        return JsonMessage.of(json -> {
            json.writeStringProperty("type", "lobby-notify");
            json.writeStringProperty("event", event);
            json.writeStringProperty("value", lobby + "/" + occupant.nick());
            json.writeStringProperty("name", JitsiProtocolConstants.displayName(occupant));
        });
    }

    @Override
    public RoomRules inMeetings() {
        return new LobbyAdmissionRules(this, metadata, breakout);
    }

    @Override
    public RoomRules ownRooms() {
        return new LobbyRules(this);
    }
}
