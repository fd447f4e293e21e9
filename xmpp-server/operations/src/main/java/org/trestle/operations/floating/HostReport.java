package org.trestle.operations.floating;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.trestle.base.io.VersionedEncoding;

/**
 * What a node reports about the addresses of its host.
 *
 * @param fixed the other addresses at which the host may be reached, the best first; empty if they are unknown
 * @param serves whether the node accepts clients
 * @param runsVrrp whether a program such as keepalived runs on the host
 */
public record HostReport(List<String> floating, List<String> fixed, boolean serves, boolean runsVrrp) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    public HostReport {
        floating = List.copyOf(floating);
        fixed = List.copyOf(fixed);
    }

    /** A host that has a floating address without VRRP has another program that moves addresses. */
    boolean canTakeOver() {
        return runsVrrp || !floating.isEmpty();
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            write(out, floating);
            write(out, fixed);
            out.writeBoolean(serves);
            out.writeBoolean(runsVrrp);
        });
    }

    static HostReport decode(byte[] bytes) {
        return FORMAT.read(bytes, in -> new HostReport(read(in), read(in), in.readBoolean(), in.readBoolean()));
    }

    private static void write(DataOutputStream out, List<String> addresses) throws IOException {
        out.writeInt(addresses.size());
        for (String address : addresses) {
            out.writeUTF(address);
        }
    }

    private static List<String> read(DataInputStream in) throws IOException {
        List<String> addresses = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            addresses.add(in.readUTF());
        }
        return addresses;
    }
}
