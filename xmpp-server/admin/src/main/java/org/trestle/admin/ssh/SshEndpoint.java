package org.trestle.admin.ssh;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.sshd.common.compression.BuiltinCompressions;
import org.apache.sshd.common.file.virtualfs.VirtualFileSystemFactory;
import org.apache.sshd.common.global.KeepAliveHandler;
import org.apache.sshd.common.io.nio2.Nio2ServiceFactoryFactory;
import org.apache.sshd.common.keyprovider.KeyPairProvider;
import org.apache.sshd.common.util.threads.CloseableExecutorService;
import org.apache.sshd.common.util.threads.SshThreadPoolExecutor;
import org.apache.sshd.common.util.threads.ThreadUtils;
import org.apache.sshd.core.CoreModuleProperties;
import org.apache.sshd.server.SshServer;
import org.apache.sshd.server.auth.password.UserAuthPasswordFactory;
import org.apache.sshd.server.auth.pubkey.UserAuthPublicKeyFactory;
import org.apache.sshd.server.forward.RejectAllForwardingFilter;
import org.apache.sshd.server.global.NoMoreSessionsHandler;
import org.apache.sshd.server.subsystem.SubsystemFactory;
import org.apache.sshd.sftp.SftpModuleProperties;
import org.apache.sshd.sftp.server.SftpSubsystemFactory;
import org.trestle.xmpp.stream.LoginListener;

/** The running SSH server. It offers only a shell, command execution and SFTP. */
final class SshEndpoint implements AutoCloseable {
    /** The maximum number of authentication attempts per connection. */
    private static final int MAX_AUTH_ATTEMPTS = 10;

    private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(60);
    /** How long an SSH session may be idle before it is closed as abandoned. */
    static final Duration IDLE_TIMEOUT = Duration.ofMinutes(30);

    private static final int MAX_CHANNELS = 8;

    /**
     * The maximum number of SFTP threads. It exceeds the limit on channels, because the threads of a closed connection
     * end a moment later.
     */
    private static final int MAX_TRANSFERS = 2 * SshConnectionLimiter.MAX_OPEN_CHANNELS;

    private final SshServer server;
    private final SshConnectionLimiter limiter;
    private final ExecutorService transfers;

    private SshEndpoint(SshServer server, SshConnectionLimiter limiter, ExecutorService transfers) {
        this.transfers = transfers;
        this.server = server;
        this.limiter = limiter;
    }

    /** The dependencies of the server. */
    record Dependencies(
            HostKey key,
            SshAuthenticator logins,
            LoginListener journal,
            SshShell.Dependencies shell,
            ExecutorService threads) {}

    static SshEndpoint open(List<InetAddress> addresses, int port, Dependencies with) throws IOException {
        SshServer server = SshServer.setUpDefaultServer();
        server.setHost(addresses.stream().map(InetAddress::getHostAddress).collect(Collectors.joining(",")));
        server.setPort(port);
        server.setSessionFactory(PreAuthLimitedSshSession.factory(server));
        server.setIoServiceFactoryFactory(new Nio2ServiceFactoryFactory());
        server.setKeyPairProvider(KeyPairProvider.wrap(with.key().pair()));
        server.setPasswordAuthenticator(with.logins());
        server.setPublickeyAuthenticator(with.logins());
        server.setUserAuthFactories(List.of(UserAuthPublicKeyFactory.INSTANCE, UserAuthPasswordFactory.INSTANCE));
        // Only session channels are allowed, so there is no port, agent or X11 forwarding.
        server.setChannelFactories(List.of(SessionChannel.FACTORY));
        server.setForwardingFilter(RejectAllForwardingFilter.INSTANCE);
        server.setGlobalRequestHandlers(List.of(KeepAliveHandler.INSTANCE, NoMoreSessionsHandler.INSTANCE));
        server.setCompressionFactories(List.of(BuiltinCompressions.none));
        server.setCommandFactory((channel, line) ->
                new SshExecCommand(line, with.shell().lines(), with.shell().callers(), with.threads()));
        server.setShellFactory(channel -> new SshShell(with.shell(), with.threads()));
        server.setFileSystemFactory(
                new VirtualFileSystemFactory(with.shell().lines().files().directory()));
        CloseableExecutorService transfers = new SshThreadPoolExecutor(
                0,
                MAX_TRANSFERS,
                LOGIN_TIMEOUT.toSeconds(),
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                SshService.THREADS);
        server.setSubsystemFactories(List.of(sftp(with, transfers)));
        SshConnectionLimiter limiter = new SshConnectionLimiter(with.journal());
        server.addSessionListener(limiter);
        server.addChannelListener(limiter);
        CoreModuleProperties.SERVER_IDENTIFICATION.set(server, "Trestle");
        CoreModuleProperties.NIO_WORKERS.set(server, 2);
        CoreModuleProperties.AUTH_TIMEOUT.set(server, LOGIN_TIMEOUT);
        CoreModuleProperties.MAX_AUTH_REQUESTS.set(server, MAX_AUTH_ATTEMPTS);
        CoreModuleProperties.IDLE_TIMEOUT.set(server, IDLE_TIMEOUT);
        CoreModuleProperties.MAX_CONCURRENT_CHANNELS.set(server, MAX_CHANNELS);
        SftpModuleProperties.MAX_OPEN_HANDLES_PER_SESSION.set(server, MAX_CHANNELS);
        try {
            server.start();
            return new SshEndpoint(server, limiter, transfers);
        } catch (IOException | UncheckedIOException failure) {
            server.close(true);
            throw failure;
        }
    }

    private static SubsystemFactory sftp(Dependencies with, CloseableExecutorService threads) {
        SftpFileAccessor area =
                new SftpFileAccessor(with.shell().lines().files(), with.shell().callers());
        SftpSubsystemFactory.Builder sftp = new SftpSubsystemFactory.Builder()
                .withFileSystemAccessor(area)
                .withExecutorServiceProvider(() -> ThreadUtils.noClose(threads));
        sftp.addSftpEventListener(area);
        return sftp.build();
    }

    /** Disconnects accounts that have lost SSH access. */
    void disconnectRevoked(SshAccounts callers) {
        limiter.disconnectRevoked(callers);
    }

    @Override
    public void close() throws IOException {
        server.stop(true);
        transfers.shutdownNow();
    }
}
