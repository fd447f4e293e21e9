package org.trestle.xmpp.pool;

import static java.util.stream.Collectors.joining;

import java.text.Normalizer;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;

/** Many programs compare addresses by nodeprep (RFC 6122), which folds some letters that RFC 7622 keeps apart, such as the sharp s. */
final class Nodeprep {
    private static final int DOTLESS_I = 0x131;

    private Nodeprep() {}

    /** Returns the bare JID that such a program takes this address for, or null if that is the address itself. */
    static @Nullable Jid otherSpellingOf(Jid address) {
        String local = address.local();
        if (local == null || local.chars().allMatch(each -> each < 0x80)) {
            return null;
        }
        String folded = Normalizer.normalize(
                local.codePoints().mapToObj(Nodeprep::fold).collect(joining()), Normalizer.Form.NFKC);
        return folded.equals(local) ? null : Jid.parse(folded + '@' + address.domain());
    }

    private static String fold(int codePoint) {
        String letter = Character.toString(codePoint);
        if (Character.getType(codePoint) == Character.FORMAT) {
            return "";
        }
        return codePoint == DOTLESS_I ? letter : letter.toUpperCase(Locale.ROOT).toLowerCase(Locale.ROOT);
    }
}
