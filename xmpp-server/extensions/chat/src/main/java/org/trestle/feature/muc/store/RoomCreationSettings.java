package org.trestle.feature.muc.store;

import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.xmpp.policy.ClusterWideSetting;

/**
 * The operator's settings for new rooms: who may create them, and their initial configuration. They apply neither to Jitsi
 * Meet's rooms nor to the rooms that components create.
 */
public final class RoomCreationSettings {
    /** Who may create rooms. Users of other servers never may. */
    public enum Creators {
        EVERYONE,
        ACCOUNTS,
        ADMINS;

        public static @Nullable Creators of(String word) {
            return Stream.of(values())
                    .filter(each -> each.word().equalsIgnoreCase(word))
                    .findFirst()
                    .orElse(null);
        }

        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** The initial configuration of a room, which its owners can change. The fields are those of {@link RoomConfig}. */
    public record Defaults(
            boolean persistent,
            boolean listed,
            boolean membersOnly,
            boolean moderated,
            boolean nonAnonymous,
            boolean archived,
            int historyLength) {
        public static final Defaults BUILT_IN = new Defaults(
                RoomConfig.DEFAULT.persistent(),
                RoomConfig.DEFAULT.listed(),
                RoomConfig.DEFAULT.membersOnly(),
                RoomConfig.DEFAULT.moderated(),
                RoomConfig.DEFAULT.nonAnonymous(),
                true,
                RoomConfig.DEFAULT.historyLength());

        /** An invitation to a members-only room grants membership, so only its administrators may invite at first. */
        public RoomConfig config() {
            return new RoomConfig(
                    "",
                    "",
                    "",
                    persistent,
                    listed,
                    membersOnly,
                    moderated,
                    nonAnonymous,
                    !membersOnly,
                    false,
                    "",
                    0,
                    historyLength);
        }

        private String encode() {
            return persistent + " " + listed + " " + membersOnly + " " + moderated + " " + nonAnonymous + " " + archived
                    + " " + historyLength;
        }

        /** Ignores fields that a later release has appended. */
        private static Defaults decode(String text) {
            String[] fields = text.split(" ", -1);
            return new Defaults(
                    Boolean.parseBoolean(fields[0]),
                    Boolean.parseBoolean(fields[1]),
                    Boolean.parseBoolean(fields[2]),
                    Boolean.parseBoolean(fields[3]),
                    Boolean.parseBoolean(fields[4]),
                    Boolean.parseBoolean(fields[5]),
                    Integer.parseInt(fields[6]));
        }
    }

    public static final ClusterWideSetting<Creators> CREATORS =
            new ClusterWideSetting<>("room.creators", Creators::of, Creators::word);

    public static final ClusterWideSetting<Defaults> DEFAULTS =
            new ClusterWideSetting<>("room.defaults", Defaults::decode, Defaults::encode);

    private RoomCreationSettings() {}

    public static Creators creators(Tables tables) {
        return Objects.requireNonNullElse(CREATORS.get(tables), Creators.EVERYONE);
    }

    public static Defaults defaults(Tables tables) {
        return Objects.requireNonNullElse(DEFAULTS.get(tables), Defaults.BUILT_IN);
    }
}
