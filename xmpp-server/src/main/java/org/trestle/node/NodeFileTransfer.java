package org.trestle.node;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.shredzone.acme4j.Login;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.socks.SocksProxy;
import org.trestle.node.spaces.GuestJoinLinkBuilder;
import org.trestle.node.upload.UploadDiagnostics;
import org.trestle.node.upload.UploadService;
import org.trestle.node.upload.storage.S3BucketProvider;
import org.trestle.store.blob.DiskBlobStore;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.feature.FileTransferEndpoints;
import org.trestle.xmpp.feature.calls.space.GuestPolicyStore;

/** Builds a node's services for file transfer: HTTP upload and the SOCKS5 proxy. */
final class NodeFileTransfer implements FileTransferEndpoints {
    final UploadService uploads;
    final UploadDiagnostics diagnostics;
    final SocksProxy proxy;

    NodeFileTransfer(NodeConfig config, NodeRuntime runtime, EdgeProxyWiring edges) throws IOException {
        String own = GuestJoinLinkBuilder.originOf(config);
        GuestPolicyStore guests = new GuestPolicyStore(runtime.cluster.tables());
        uploads = new UploadService(
                runtime.cluster,
                new DiskBlobStore(
                        config.data().resolve(UploadService.DIRECTORY), DiskBlobStore.aboveReserve(config.data())),
                S3BucketProvider::connectToS3,
                () -> {
                    // Base download links on the most public address available, because users share these links with
                    // other people. In order of preference, this is the URL configured for guests, the origin that the
                    // edge proxies publish, or this node's own origin.
                    String guestUrl = guests.get().url();
                    return guestUrl != null && guestUrl.matches("https://[^/]+") ? guestUrl : edges.joinOrigin(own);
                },
                runtime.timers,
                runtime.metrics);
        diagnostics = new UploadDiagnostics(config.node().name(), uploads);
        proxy = new SocksProxy(
                runtime.cluster,
                outside -> streamHost(outside ? edges.joinOrigin(own) : own),
                runtime.timers,
                runtime.metrics);
    }

    private static @Nullable StreamHost streamHost(@Nullable String origin) {
        if (origin == null) {
            return null;
        }
        String authority = origin.substring("https://".length());
        int colon = authority.indexOf(':', authority.indexOf(']') + 1);
        return new StreamHost(
                (colon < 0 ? authority : authority.substring(0, colon)).replaceAll("[\\[\\]]", ""),
                colon < 0 ? 443 : Integer.parseInt(authority.substring(colon + 1)));
    }

    @Override
    public @Nullable Uploads uploads() {
        return uploads.isOffered() ? uploads : null;
    }

    @Override
    public @Nullable Bytestreams bytestreams() {
        return proxy.isOffered() ? proxy : null;
    }

    /**
     * Returns a source of external services (XEP-0215) that offers this node's file transfer services in addition to
     * the TURN servers in {@code relays}.
     */
    ExtDiscoServiceProvider addTo(ExtDiscoServiceProvider relays) {
        return new Combined(relays, this);
    }

    private record Combined(ExtDiscoServiceProvider relays, FileTransferEndpoints files)
            implements ExtDiscoServiceProvider {
        @Override
        public List<Service> services() {
            return relays.services();
        }

        @Override
        public @Nullable Login login(String name) {
            return relays.login(name);
        }

        @Override
        public Logins logins(String name) {
            return relays.logins(name);
        }

        @Override
        public ExtDiscoServiceProvider outside() {
            return relays.outside();
        }

        @Override
        public ListenerRegistration onChange(Runnable changed) {
            return relays.onChange(changed);
        }
    }
}
