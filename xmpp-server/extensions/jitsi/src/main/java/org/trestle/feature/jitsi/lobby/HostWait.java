package org.trestle.feature.jitsi.lobby;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.jitsi.JitsiInstallation;
import org.trestle.feature.jitsi.JitsiProtocolConstants;
import org.trestle.feature.jitsi.JitsiServiceContext;
import org.trestle.feature.jitsi.JitsiSwitch;
import org.trestle.feature.jitsi.MeetingData;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomListener;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/**
 * Implements {@link JitsiSwitch#WAIT_FOR_HOST}. A host is a user with an account or a token. Only the node of the host's
 * session knows that, so it records the arrival in a row, and closes the lobby in the same commit. Clients in a closed
 * lobby join the meeting.
 *
 * <p>Jitsi's application checks an account's password on a second connection, and joins as a guest. The focus confirms the
 * account to that guest, which is recorded in a row under the guest's JID.
 */
final class HostWait implements RoomListener {
    private static final byte[] ARRIVED = {1};
    private static final String REASON = "The host has arrived.";

    private final LobbyService lobby;
    private final JitsiServiceContext meetings;
    private final MeetingData arrivals;

    HostWait(LobbyService lobby, JitsiServiceContext meetings) {
        this.lobby = lobby;
        this.meetings = meetings;
        this.arrivals = meetings.data("host", (room, before, after) -> {});
    }

    /** Returns whether guests must wait. That also holds while the room does not exist. */
    boolean isWaiting(BareJid meeting) {
        return meetings.isOn(JitsiSwitch.WAIT_FOR_HOST, meeting) && arrivals.get(meeting) == null;
    }

    /** Returns the error that sends a guest to the lobby, or null if the user need not wait for a host. */
    @Nullable
    StanzaError refusal(BareJid meeting, Jid user) {
        BareJid waitingRoom = lobby.of(meeting);
        JitsiInstallation installation = meetings.installation(meeting);
        if (waitingRoom == null
                || installation == null
                || !meetings.rooms().exists(meeting)
                || !isWaiting(meeting)
                || installation.isServiceAccount(user)
                || isHost(meeting, user)) {
            return null;
        }
        return new StanzaError(
                StanzaError.Type.AUTH,
                Condition.REGISTRATION_REQUIRED,
                "wait in the lobby until the host arrives",
                LobbyService.address(waitingRoom),
                List.of(Element.of("waiting-for-host", JitsiProtocolConstants.NAMESPACE)
                        .build()));
    }

    private boolean isHost(BareJid meeting, Jid user) {
        JitsiInstallation installation = meetings.installation(meeting);
        return installation != null
                && (meetings.access().isAuthenticated(installation.domain(), user) || isConfirmed(meeting, user));
    }

    private boolean isConfirmed(BareJid meeting, Jid guest) {
        byte[] account = arrivals.ofParticipant(guest.toString()).get(meeting);
        return account != null && meetings.isActiveAccount(new String(account, StandardCharsets.UTF_8));
    }

    /** Records that a guest is a host. One that has logged in while it waits in the lobby has arrived, because it does not join again. */
    @Nullable
    CompletionStage<Boolean> onAuthenticated(BareJid meeting, FullJid guest, BareJid account) {
        BareJid waitingRoom = lobby.of(meeting);
        if (waitingRoom == null
                || !isWaiting(meeting)
                || guest.bare().equals(account)
                || !meetings.isActiveAccount(account.toString())) {
            return null;
        }
        if (meetings.rooms().hasOccupant(waitingRoom, each -> each.jid().equals(guest))) {
            return recordArrival(meeting, waitingRoom);
        }
        byte[] name = account.toString().getBytes(StandardCharsets.UTF_8);
        return arrivals.ofParticipant(guest.toString()).change(meeting, now -> Arrays.equals(now, name) ? now : name);
    }

    @Override
    public void onJoined(BareJid room, Occupant occupant, boolean isLocal) {
        onPresenceChanged(room, occupant, isLocal);
        BareJid meeting = isLocal ? lobby.meeting(room) : null;
        if (meeting != null
                && arrivals.get(meeting) != null
                && !meetings.rooms().isMembersOnly(meeting)) {
            // This guest has entered the lobby while the host's arrival was being committed.
            meetings.timers().after(Duration.ZERO, () -> meetings.rooms().destroy(room, REASON, meeting));
        } else if (meeting != null && isWaiting(meeting) && isConfirmed(meeting, occupant.jid())) {
            meetings.timers().after(Duration.ZERO, () -> recordArrival(meeting, room));
        }
    }

    /** A host's next presence repeats a commit that has failed. */
    @Override
    public void onPresenceChanged(BareJid room, Occupant occupant, boolean isLocal) {
        BareJid waitingRoom = isLocal ? lobby.of(room) : null;
        if (waitingRoom != null && isWaiting(room) && isHost(room, occupant.jid())) {
            meetings.timers().after(Duration.ZERO, () -> recordArrival(room, waitingRoom));
        }
    }

    private CompletionStage<Boolean> recordArrival(BareJid meeting, BareJid waitingRoom) {
        return arrivals.change(meeting, now -> now == null ? ARRIVED : now, change -> {
            if (!meetings.rooms().isMembersOnly(meeting)) {
                meetings.rooms().destroy(change, waitingRoom, REASON, meeting);
            }
        });
    }
}
