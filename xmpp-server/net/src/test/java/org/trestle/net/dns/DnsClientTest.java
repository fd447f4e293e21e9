package org.trestle.net.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.channels.UnsupportedAddressTypeException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.error.FailureCauses;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;
import org.xbill.DNS.hosts.HostsFileParser;
import org.xbill.DNS.lookup.NoSuchDomainException;

final class DnsClientTest {
    private static final Name SERVICE = Name.fromConstantString("_xmpp-component._tcp.example.test.");
    private static final Record RECORD =
            new SRVRecord(SERVICE, DClass.IN, 60, 0, 0, 5223, Name.fromConstantString("xmpp1.example.test."));

    private enum Server {
        GOOD,
        SILENT,
        FAILING,
        REFUSING,
        WITHOUT_RECURSION,
        OF_A_MISSING_FAMILY,
        SLOW,
        REJECTING_EDNS,
        IGNORING_EDNS,
        DENYING,
        WITHOUT_DATA
    }

    /** Answers at once with what the server would have sent within the timeout. */
    private static final class SimulatedTransport extends SimpleResolver {
        private final Server server;

        SimulatedTransport(InetSocketAddress address, Server server) {
            super(address);
            this.server = server;
        }

        @Override
        public CompletionStage<Message> sendAsync(Message query, Executor executor) {
            if (server == Server.OF_A_MISSING_FAMILY) {
                throw new UnsupportedAddressTypeException();
            }
            if (server == Server.SILENT
                    || (server == Server.SLOW && getTimeout().compareTo(Duration.ofSeconds(4)) < 0)
                    || (server == Server.IGNORING_EDNS && getEDNS() != null)) {
                return CompletableFuture.failedFuture(new SocketTimeoutException());
            }
            Message reply = query.clone();
            reply.getHeader().setFlag(Flags.QR);
            reply.getHeader()
                    .setRcode(
                            switch (server) {
                                case FAILING -> Rcode.SERVFAIL;
                                case REFUSING -> Rcode.REFUSED;
                                case DENYING -> Rcode.NXDOMAIN;
                                case REJECTING_EDNS -> getEDNS() == null ? Rcode.NOERROR : Rcode.FORMERR;
                                default -> Rcode.NOERROR;
                            });
            if (server == Server.WITHOUT_DATA) {
                reply.getHeader().setFlag(Flags.RA);
            } else if (reply.getRcode() == Rcode.NOERROR && server != Server.WITHOUT_RECURSION) {
                reply.addRecord(RECORD, Section.ANSWER);
            }
            return CompletableFuture.completedFuture(reply);
        }
    }

    private static List<Record> lookUp(Server... servers) {
        ResolvConf config = ResolvConf.of(IntStream.range(0, servers.length)
                .mapToObj(index -> new InetSocketAddress(InetAddress.getLoopbackAddress(), index))
                .toList());
        return new DnsClient(address -> new SimulatedTransport(address, servers[address.getPort()]))
                .lookup(config, SERVICE, Type.SRV)
                .toCompletableFuture()
                .join();
    }

    @Test
    void theNextResolverIsTriedAfterEveryKindOfFailure() {
        for (Server broken : List.of(
                Server.SILENT, Server.FAILING, Server.REFUSING, Server.WITHOUT_RECURSION, Server.OF_A_MISSING_FAMILY)) {
            assertEquals(List.of(RECORD), lookUp(broken, broken, Server.GOOD), broken.name());
            assertThrows(CompletionException.class, () -> lookUp(broken), broken.name());
        }
    }

    @Test
    void aResolverThatIsSlowOrLacksEdnsAnswersInTheSecondRound() {
        for (Server old : List.of(Server.SLOW, Server.REJECTING_EDNS, Server.IGNORING_EDNS)) {
            assertEquals(List.of(RECORD), lookUp(Server.SILENT, old), old.name());
        }
    }

    @Test
    void aLaterResolverCannotDenyANameThatASlowOneKnows() {
        for (Server old : List.of(Server.SLOW, Server.REJECTING_EDNS, Server.IGNORING_EDNS)) {
            assertEquals(List.of(RECORD), lookUp(old, Server.DENYING), old.name());
            assertEquals(List.of(RECORD), lookUp(Server.SILENT, old, Server.WITHOUT_DATA), old.name());
        }
        assertInstanceOf(
                NoSuchDomainException.class,
                assertThrows(CompletionException.class, () -> lookUp(Server.SILENT, Server.DENYING, Server.GOOD))
                        .getCause());
    }

    @Test
    void theHostsFileOverridesBothFamilies(@TempDir Path directory) throws IOException {
        Path hosts = Files.writeString(
                directory.resolve("hosts"), "192.0.2.7 four.example.test\n2001:db8::7 six.example.test\n");
        ResolvConf config = ResolvConf.of(List.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)));
        DnsClient client = new DnsClient(
                address -> new SimulatedTransport(address, Server.SILENT), () -> new HostsFileParser(hosts));
        BiFunction<String, Integer, String> outcome =
                (host, type) -> client.lookup(config, Name.fromConstantString(host + ".example.test."), type)
                        .handle((records, failure) -> failure == null
                                ? records.getFirst().rdataToString()
                                : FailureCauses.cause(failure).getClass().getSimpleName())
                        .toCompletableFuture()
                        .join();
        assertEquals("192.0.2.7", outcome.apply("four", Type.A));
        assertEquals("NoSuchRRSetException", outcome.apply("four", Type.AAAA));
        assertEquals("NoSuchRRSetException", outcome.apply("six", Type.A));
        assertEquals("SocketTimeoutException", outcome.apply("four", Type.SRV), "other types still come from DNS");
        assertEquals("SocketTimeoutException", outcome.apply("other", Type.A));
    }

    @Test
    void onlyANegativeAnswerMeansThatTheNameDoesNotExist() {
        assertInstanceOf(
                NoSuchDomainException.class,
                assertThrows(CompletionException.class, () -> lookUp(Server.DENYING, Server.GOOD))
                        .getCause());
        assertInstanceOf(
                IOException.class,
                assertThrows(CompletionException.class, () -> lookUp(Server.FAILING))
                        .getCause());
    }
}
