package org.trestle.feature.jitsi;

import java.util.Locale;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;

/** An optional behavior of one installation's meetings. A switch is on while its row exists. */
public enum JitsiSwitch {
    /** Guests wait in the lobby until a user with an account or a token has joined. */
    WAIT_FOR_HOST,
    /** The metadata of each meeting tells clients and the focus that the video bridges can transcribe it. */
    TRANSCRIPTION;

    public static final String TABLE = "jitsi-switches";

    public String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public boolean isOn(Tables tables, JitsiInstallation installation) {
        return tables.get(TABLE, key(installation)) != null;
    }

    public void put(Change.Builder change, JitsiInstallation installation, boolean on) {
        if (on) {
            change.put(TABLE, key(installation), new byte[] {1});
        } else {
            change.delete(TABLE, key(installation));
        }
    }

    private String key(JitsiInstallation installation) {
        return installation.domain() + "/" + id();
    }
}
