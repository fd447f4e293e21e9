package org.trestle.cluster.transport;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import org.trestle.base.budget.BoundedExecutors;

/** Resolves hosts to addresses: IP literals immediately, and names on a separate thread because DNS lookups block. */
final class AddressLookup implements AutoCloseable {
    private static final int MAX_QUEUED_LOOKUPS = 256;

    private final ExecutorService resolver = BoundedExecutors.create("cluster-resolver", 1, MAX_QUEUED_LOOKUPS);

    /** Resolves a host. The stage may complete on any thread, and fails with {@link UnknownHostException}. */
    CompletionStage<InetAddress> lookup(String host) {
        CompletableFuture<InetAddress> found = new CompletableFuture<>();
        byte[] literal = NetUtil.createByteArrayFromIpAddressString(host);
        if (literal != null) {
            resolve(host, found);
            return found;
        }
        try {
            resolver.execute(() -> resolve(host, found));
        } catch (RejectedExecutionException full) {
            found.completeExceptionally(new UnknownHostException(host + " (too many names are being looked up)"));
        }
        return found;
    }

    private static void resolve(String host, CompletableFuture<InetAddress> found) {
        try {
            found.complete(InetAddress.getByName(host));
        } catch (UnknownHostException unknown) {
            found.completeExceptionally(unknown);
        }
    }

    @Override
    public void close() {
        resolver.shutdown();
    }
}
