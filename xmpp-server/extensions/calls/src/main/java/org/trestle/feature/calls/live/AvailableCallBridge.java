package org.trestle.feature.calls.live;

import org.trestle.base.io.VersionedEncoding;

/**
 * A call bridge that has offered to host spaces.
 *
 * @param domain the component's domain
 * @param instance a random name of the running process; tickets are valid for this process only
 * @param node the ID of the node that receives the bridge's heartbeats
 * @param media the media mode, such as {@code mesh}
 * @param capacity the maximum number of participants in one call
 * @param site the bridge's site label; empty if it has none
 * @param warning a problem of the bridge's media server, with its remedy; empty if there is none
 * @param fingerprint identifies the secret that the process has, and with which it checks tickets; empty if it is unknown
 */
public record AvailableCallBridge(
        String domain,
        String instance,
        String node,
        String media,
        int capacity,
        String site,
        String warning,
        String fingerprint) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(domain);
            out.writeUTF(instance);
            out.writeUTF(node);
            out.writeUTF(media);
            out.writeInt(capacity);
            out.writeUTF(site);
            out.writeUTF(warning);
            out.writeUTF(fingerprint);
        });
    }

    static AvailableCallBridge decode(byte[] row) {
        return FORMAT.read(
                row,
                in -> new AvailableCallBridge(
                        in.readUTF(),
                        in.readUTF(),
                        in.readUTF(),
                        in.readUTF(),
                        in.readInt(),
                        in.available() > 0 ? in.readUTF() : "",
                        in.available() > 0 ? in.readUTF() : "",
                        in.available() > 0 ? in.readUTF() : ""));
    }
}
