package org.trestle.feature.calls.history;

import java.net.URI;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.net.outbound.WebhookUrl;

/**
 * The receiver of the events of calls.
 *
 * @param secret the key with which requests are signed
 */
record CallWebhook(URI url, String secret) {
    static final String TABLE = "call-webhook";

    private static final String KEY = "webhook";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** Returns the cluster's webhook, or null if it has none. */
    static @Nullable CallWebhook of(Tables tables) {
        Row row = tables.get(TABLE, KEY);
        return row == null
                ? null
                : FORMAT.read(row.value(), in -> new CallWebhook(URI.create(in.readUTF()), in.readUTF()));
    }

    static CompletionStage<?> delete(Tables tables) {
        return tables.commit(Change.of().delete(TABLE, KEY).build());
    }

    CompletionStage<?> save(Tables tables) {
        return tables.commit(Change.of()
                .put(TABLE, KEY, FORMAT.write(out -> {
                    out.writeUTF(url.toString());
                    out.writeUTF(secret);
                }))
                .build());
    }

    /** Returns only the host, because the rest of the URL may contain a password or a token. */
    @Override
    public String toString() {
        return WebhookUrl.of(url).host();
    }
}
