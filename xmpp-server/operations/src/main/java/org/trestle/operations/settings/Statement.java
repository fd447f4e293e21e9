package org.trestle.operations.settings;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.trestle.base.crypto.Digests;

/** Something that a file can manage in an entry: its existence, one item of a list, or the value of a field that grants access. */
record Statement(String field, String value) {
    static final Statement EXISTENCE = new Statement("", "");

    /** Returns the stored form, which keeps the record of a large group small. */
    long hash() {
        return ByteBuffer.wrap(Digests.sha256().digest((field + "=" + value).getBytes(StandardCharsets.UTF_8)))
                .getLong();
    }
}
