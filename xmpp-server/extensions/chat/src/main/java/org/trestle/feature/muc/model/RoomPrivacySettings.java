package org.trestle.feature.muc.model;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;

/**
 * The privacy settings of a room (XEP-0045 7.2.2, 7.5, 9.5), with the values that the configuration form uses.
 *
 * @param privateMessages who may send private messages; one of {@link #PRIVATE_MESSAGE_OPTIONS}
 * @param broadcastRoles the {@link #ROLES} whose presence is broadcast
 * @param memberListReaders the {@link #MEMBER_LIST_OPTIONS} that may retrieve the member list of a semi-anonymous room, besides
 *     administrators and owners
 */
public record RoomPrivacySettings(String privateMessages, List<String> broadcastRoles, List<String> memberListReaders) {
    public static final List<String> PRIVATE_MESSAGE_OPTIONS = List.of("anyone", "participants", "moderators", "none");
    public static final List<String> ROLES = List.of("moderator", "participant", "visitor");
    public static final List<String> MEMBER_LIST_OPTIONS = List.of("moderator", "participant", "visitor", "member");
    public static final RoomPrivacySettings DEFAULT = new RoomPrivacySettings("anyone", ROLES, List.of());

    /**
     * The default of {@link #memberListReaders} in earlier releases. It disclosed JIDs in violation of XEP-0045 5.2.1,
     * so this stored value is read as an empty list.
     *
     * <p>If an owner explicitly chooses "member", the value is stored twice, as {@code "member member"}. That form
     * differs from the old default.
     */
    private static final List<String> FORMER_DEFAULT = List.of("member");

    public boolean allowsPrivateMessages(Role role) {
        return switch (privateMessages) {
            case "anyone" -> true;
            case "participants" -> role != Role.VISITOR;
            case "moderators" -> role == Role.MODERATOR;
            default -> false;
        };
    }

    boolean broadcastsPresence(Role role) {
        return broadcastRoles.contains(role.value());
    }

    public boolean listsMembersFor(Affiliation affiliation, Role role) {
        return memberListReaders.contains(affiliation.value()) || memberListReaders.contains(role.value());
    }

    void write(DataOutputStream out) throws IOException {
        out.writeUTF(privateMessages);
        out.writeUTF(String.join(" ", broadcastRoles));
        out.writeUTF(memberListReaders.equals(FORMER_DEFAULT) ? "member member" : String.join(" ", memberListReaders));
    }

    static RoomPrivacySettings read(DataInputStream in) throws IOException {
        String privateMessages = in.readUTF();
        List<String> broadcastRoles = split(in.readUTF());
        List<String> memberListReaders = split(in.readUTF());
        return new RoomPrivacySettings(
                privateMessages,
                broadcastRoles,
                memberListReaders.equals(FORMER_DEFAULT)
                        ? List.of()
                        : memberListReaders.stream().distinct().toList());
    }

    private static List<String> split(String all) {
        return all.isEmpty() ? List.of() : List.of(all.split(" "));
    }
}
