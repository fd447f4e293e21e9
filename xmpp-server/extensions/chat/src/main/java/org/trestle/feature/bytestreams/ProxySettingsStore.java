package org.trestle.feature.bytestreams;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/** Stores the cluster's settings of the SOCKS5 proxy. Thread-safe. */
final class ProxySettingsStore {
    private static final String TABLE = "socks-proxy";
    private static final String KEY = "settings";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;

    /** @param address the advertised address, or null if each node advertises its own */
    record Settings(boolean enabled, SocksProxy.@Nullable StreamHost address) {}

    ProxySettingsStore(Tables tables) {
        this.tables = tables;
    }

    Settings get() {
        Row row = tables.get(TABLE, KEY);
        return row == null
                ? new Settings(true, null)
                : FORMAT.read(
                        row.value(),
                        in -> new Settings(
                                in.readBoolean(),
                                in.readBoolean() ? new SocksProxy.StreamHost(in.readUTF(), in.readInt()) : null));
    }

    CompletionStage<Tables.Outcome> save(Settings settings) {
        SocksProxy.StreamHost address = settings.address();
        byte[] value = FORMAT.write(out -> {
            out.writeBoolean(settings.enabled());
            out.writeBoolean(address != null);
            if (address != null) {
                out.writeUTF(address.host());
                out.writeInt(address.port());
            }
        });
        return tables.commit(Change.of().put(TABLE, KEY, value).build());
    }
}
