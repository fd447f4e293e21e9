package org.trestle.feature.caps;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.trestle.base.crypto.Digests;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.xmpp.feature.DiscoInfo;

/**
 * Computes the verification string of XEP-0115 5.1. All parts are sorted by their bytes, as the i;octet collation
 * requires.
 */
final class CapsVerificationString {
    private static final Comparator<String> OCTETS = (one, other) -> Arrays.compareUnsigned(utf8(one), utf8(other));

    private CapsVerificationString() {}

    /** Returns the Base64-encoded SHA-1 hash of the canonical string. */
    static String of(DiscoInfo description) {
        return Base64.getEncoder().encodeToString(Digests.sha1().digest(utf8(text(description))));
    }

    static String text(DiscoInfo description) {
        StringBuilder text = new StringBuilder();
        List<String> identities = new ArrayList<>();
        for (DiscoInfo.Identity identity : description.identities()) {
            identities.add(identity.category() + "/" + identity.type() + "//"
                    + (identity.name() == null ? "" : identity.name()));
        }
        append(text, identities);
        append(text, description.features());
        List<DataForm> forms = new ArrayList<>(description.forms());
        forms.sort(Comparator.comparing(CapsVerificationString::formType, OCTETS));
        for (DataForm form : forms) {
            append(text, List.of(formType(form)));
            List<Field> fields = new ArrayList<>(form.fields());
            fields.removeIf(field -> field.var().equals(DataForm.FORM_TYPE));
            fields.sort(Comparator.comparing(Field::var, OCTETS));
            for (Field field : fields) {
                append(text, List.of(field.var()));
                append(text, field.values());
            }
        }
        return text.toString();
    }

    private static String formType(DataForm form) {
        String formType = form.formType();
        return formType == null ? "" : formType;
    }

    private static void append(StringBuilder text, Collection<String> parts) {
        parts.stream().sorted(OCTETS).forEach(part -> text.append(part).append('<'));
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
