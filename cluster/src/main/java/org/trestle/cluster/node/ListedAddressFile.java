package org.trestle.cluster.node;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.formation.ConfiguredPeers;

/** Stores the address that a node has chosen for itself from its configured peers, so that it keeps it after a restart. */
final class ListedAddressFile {
    private final Path file;

    ListedAddressFile(Path data) {
        file = data.resolve("join").resolve("address");
    }

    /** Returns the stored address, or null if there is none or the configuration no longer calls for it. */
    @Nullable
    NodeAddress read(@Nullable ConfiguredPeers peers) throws IOException {
        if (peers == null || !peers.advertisesListedAddress() || !Files.exists(file)) {
            return null;
        }
        String stored = Files.readString(file);
        return peers.addresses().stream()
                .filter(listed -> listed.toString().equals(stored))
                .findFirst()
                .orElse(null);
    }

    void write(NodeAddress address) throws IOException {
        DurableFiles.write(file, address.toString().getBytes(StandardCharsets.UTF_8));
    }
}
