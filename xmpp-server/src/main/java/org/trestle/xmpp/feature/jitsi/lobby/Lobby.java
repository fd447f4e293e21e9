package org.trestle.xmpp.feature.jitsi.lobby;

import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.feature.jitsi.Jitsi;
import org.trestle.xmpp.feature.jitsi.JitsiService;
import org.trestle.xmpp.feature.jitsi.Json;
import org.trestle.xmpp.feature.jitsi.Meetings;
import org.trestle.xmpp.feature.jitsi.Setup;
import org.trestle.xmpp.feature.jitsi.breakout.Breakout;
import org.trestle.xmpp.feature.jitsi.metadata.RoomMetadata;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.RoomListener;
import org.trestle.xmpp.feature.muc.model.RoomRules;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.xml.Element;

/** The lobby service. A meeting has a lobby while its room is members-only, so the service stores no state. */
public final class Lobby implements JitsiService {
    private final RoomMetadata metadata;
    private final Breakout breakout;
    private @Nullable Meetings meetings;

    public Lobby(RoomMetadata metadata, Breakout breakout) {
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
    public void begin(Meetings all) {
        meetings = all;
        all.rooms().listen(new RoomListener() {
            @Override
            public void removed(BareJid room, Occupant who, String by, boolean isHere) {
                if (isHere) {
                    denied(room, who, by);
                }
            }

            @Override
            public void ended(BareJid room) {
                BareJid lobby = of(room);
                if (lobby != null && all.rooms().exists(lobby)) {
                    all.timers().after(Duration.ZERO, () -> all.rooms().end(lobby, "The meeting has ended.", null));
                }
            }
        });
    }

    Meetings meetings() {
        return Objects.requireNonNull(meetings);
    }

    /** Returns the JID of a meeting's lobby, whether or not it exists. Returns null if the room is not a meeting. */
    @Nullable
    BareJid of(BareJid meeting) {
        Setup setup = meetings().setups().ofMeetings(meeting.domain());
        return setup == null ? null : setup.beside(meeting, label());
    }

    /** Returns the meeting that a lobby belongs to, or null if the room is not a lobby. */
    @Override
    public @Nullable BareJid meeting(BareJid lobby) {
        Setup setup = meetings().setup(lobby);
        return setup != null && lobby.domain().equals(setup.service(label())) ? setup.meeting(lobby) : null;
    }

    private void denied(BareJid lobby, Occupant who, String by) {
        BareJid meeting = meeting(lobby);
        Occupant moderator = meetings().rooms().in(lobby).stream()
                .filter(each -> each.nick().equals(by))
                .findFirst()
                .orElse(null);
        Occupant there =
                meeting == null || moderator == null ? null : meetings().rooms().with(meeting, moderator.session());
        if (meeting != null && there != null) {
            Element said = decision("LOBBY-ACCESS-DENIED", lobby, who);
            meetings().timers().after(Duration.ZERO, () -> meetings().rooms().say(meeting, there, said));
        }
    }

    /** Builds the notification that a waiting user has been admitted or rejected. */
    static Element decision(String event, BareJid lobby, Occupant who) {
        return Json.message(json -> {
            json.writeStringField("type", "lobby-notify");
            json.writeStringField("event", event);
            json.writeStringField("value", lobby + "/" + who.nick());
            json.writeStringField("name", Jitsi.name(who));
        });
    }

    @Override
    public RoomRules inMeetings() {
        return new MeetingDoor(this, metadata, breakout);
    }

    @Override
    public RoomRules ownRooms() {
        return new LobbyRules(this);
    }
}
