package org.trestle.auth.fast;

import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;

/**
 * The two FAST token slots of one client installation (XEP-0484 5.1).
 *
 * @param client a digest of the client's user agent ID, which is safe to display
 * @param description the software and the device, as the client has named them
 * @param current the token that the client used most recently, or null
 * @param next the most recently issued token, if the client has not used it yet
 * @param version the version of the row that was read, or {@link Change#ABSENT}
 */
public record FastTokenSlots(
        String client,
        String description,
        @Nullable FastToken current,
        @Nullable FastToken next,
        long version) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** Returns the tokens, newest first. */
    public List<FastToken> tokens() {
        return Stream.of(next, current).filter(Objects::nonNull).toList();
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(description);
            encode(current, out);
            encode(next, out);
            // The chains come last, because old rows lack them.
            for (FastToken token : tokens()) {
                token.encodeChain(out);
            }
        });
    }

    private static void encode(@Nullable FastToken token, DataOutputStream out) throws IOException {
        out.writeBoolean(token != null);
        if (token != null) {
            token.encode(out);
        }
    }

    /** Decodes a row. An unreadable row has no tokens, so its client logs in with the password and replaces it. */
    static FastTokenSlots decode(Row row) {
        String client = row.key().substring(row.key().indexOf('/') + 1);
        try {
            return FORMAT.read(row.value(), in -> {
                String description = in.readUTF();
                FastToken current = in.readBoolean() ? FastToken.decode(in) : null;
                FastToken next = in.readBoolean() ? FastToken.decode(in) : null;
                if (in.available() > 0) {
                    next = next == null ? null : next.withChain(in);
                    current = current == null ? null : current.withChain(in);
                }
                return new FastTokenSlots(client, description, current, next, row.version());
            });
        } catch (UnreadableDataException unreadable) {
            return new FastTokenSlots(client, "", null, null, row.version());
        }
    }
}
