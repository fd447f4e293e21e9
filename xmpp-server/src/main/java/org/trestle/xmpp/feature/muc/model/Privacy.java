package org.trestle.xmpp.feature.muc.model;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;

/**
 * The privacy settings of a room (XEP-0045 7.2.2, 7.5, 9.5), with the values that the configuration form uses.
 *
 * @param whispers who may send private messages; one of {@link #WHISPERS}
 * @param shown the {@link #ROLES} whose presence is broadcast
 * @param listers the {@link #LISTERS} that may retrieve the member list of a semi-anonymous room, besides
 *     administrators and owners
 */
public record Privacy(String whispers, List<String> shown, List<String> listers) {
    public static final List<String> WHISPERS = List.of("anyone", "participants", "moderators", "none");
    public static final List<String> ROLES = List.of("moderator", "participant", "visitor");
    public static final List<String> LISTERS = List.of("moderator", "participant", "visitor", "member");
    public static final Privacy DEFAULT = new Privacy("anyone", ROLES, List.of());

    /**
     * Earlier releases stored this list as their default, which disclosed JIDs against XEP-0045 5.2.1. It is read as an empty
     * list. An owner's choice of the same value is stored with the word repeated, which earlier releases also understand.
     */
    private static final List<String> FORMER_DEFAULT = List.of("member");

    public boolean letsWhisper(Role role) {
        return switch (whispers) {
            case "anyone" -> true;
            case "participants" -> role != Role.VISITOR;
            case "moderators" -> role == Role.MODERATOR;
            default -> false;
        };
    }

    boolean shows(Role role) {
        return shown.contains(role.word());
    }

    public boolean listsMembersFor(Affiliation affiliation, Role role) {
        return listers.contains(affiliation.word()) || listers.contains(role.word());
    }

    void write(DataOutputStream out) throws IOException {
        out.writeUTF(whispers);
        out.writeUTF(String.join(" ", shown));
        out.writeUTF(listers.equals(FORMER_DEFAULT) ? "member member" : String.join(" ", listers));
    }

    static Privacy read(DataInputStream in) throws IOException {
        String whispers = in.readUTF();
        List<String> shown = words(in.readUTF());
        List<String> listers = words(in.readUTF());
        return new Privacy(
                whispers,
                shown,
                listers.equals(FORMER_DEFAULT)
                        ? List.of()
                        : listers.stream().distinct().toList());
    }

    private static List<String> words(String all) {
        return all.isEmpty() ? List.of() : List.of(all.split(" "));
    }
}
