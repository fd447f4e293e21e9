package org.trestle.feature.muc.admin;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;
import static org.trestle.cluster.api.TableKind.DURABLE_STATE;
import static org.trestle.cluster.api.TableKind.LIVE_STATE;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.feature.muc.MucFeature;
import org.trestle.feature.muc.archive.ArchiveFeature;
import org.trestle.feature.muc.invitation.InvitationFeature;
import org.trestle.feature.muc.maintenance.RoomAccess;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.moderation.ModerationFeature;
import org.trestle.feature.muc.selfping.SelfPingFeature;
import org.trestle.feature.muc.store.RoomLimits;
import org.trestle.feature.muc.vcard.VCardFeature;

/** Declares multi-user chat (XEP-0045) and its extensions. */
public final class RoomsCapability {
    public static final Capability DECLARATION = Capability.builder()
            .feature(MucFeature::new)
            .featureAfter(MucFeature.class, SelfPingFeature::new)
            .featureAfter(MucFeature.class, InvitationFeature::new)
            .featureAfter(MucFeature.class, VCardFeature::new)
            .featureAfter(MucFeature.class, ArchiveFeature::new)
            .featureAfter(MucFeature.class, ModerationFeature::new)
            // The declared kind applies only to the rows of persistent rooms; all rows of a temporary room count as
            // LIVE_STATE.
            .table("room-services", CONFIGURATION)
            .table("rooms", CONFIGURATION)
            .table("of-room.names", CONFIGURATION)
            .table("of-room.ban-reasons", CONFIGURATION)
            .table("of-room.vcard", CONFIGURATION)
            .table("of-room.creator", CONFIGURATION)
            .table("room-events", DURABLE_STATE)
            .table("room-occupants", LIVE_STATE)
            .secret(StoredSecret.of("room-passwords", "ask the owners of rooms to change them", "rooms")
                    .inRows(row -> !Room.decode(row).config().password().isEmpty()))
            .access(RoomAccess::grantsOf, "rooms", "of-room.names")
            .limits(() -> List.of(
                    RoomLimits.ROOMS_ANONYMOUS,
                    RoomLimits.ROOMS_MEETINGS,
                    RoomLimits.ROOMS_ACCOUNTS,
                    RoomLimits.ROOMS_RESERVED,
                    RoomLimits.ROOM_REQUESTS,
                    RoomLimits.ROOM_ARCHIVE_QUERIES,
                    RoomLimits.ROOM_JOINS,
                    RoomLimits.LARGE_ROOM_STANZA_BYTES))
            .build();

    private RoomsCapability() {}
}
