package org.trestle.feature.roster;

import com.google.common.hash.Hashing;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;

/** A group whose members are each other's contacts, as it is at one moment. Immutable. */
public final class SharedGroup {
    /** The order of the members. */
    public static final Comparator<Member> ORDER =
            Comparator.comparing(member -> member.jid().toString());

    /**
     * A member of a group.
     *
     * @param name the name in the rosters of the others, or empty
     * @param hash a digest of the other fields
     */
    public record Member(BareJid jid, String name, long hash) {
        public Member(BareJid jid, String name) {
            this(jid, name, digest(jid + "/" + name));
        }
    }

    private final String name;
    private final List<Member> members;
    private final long fingerprint;

    /** @param members in the order of {@link #ORDER} */
    public SharedGroup(String name, List<Member> members) {
        this.name = name;
        this.members = List.copyOf(members);
        this.fingerprint =
                digest(name + "/" + members.stream().mapToLong(Member::hash).sum());
    }

    private static long digest(String text) {
        return Hashing.farmHashFingerprint64()
                .hashString(text, StandardCharsets.UTF_8)
                .asLong();
    }

    public String name() {
        return name;
    }

    public List<Member> members() {
        return members;
    }

    /** Returns a digest of the name and the members, which is the same on every node. */
    long fingerprint() {
        return fingerprint;
    }

    @Nullable
    Member member(BareJid jid) {
        int index = Collections.binarySearch(members, new Member(jid, "", 0), ORDER);
        return index < 0 ? null : members.get(index);
    }
}
