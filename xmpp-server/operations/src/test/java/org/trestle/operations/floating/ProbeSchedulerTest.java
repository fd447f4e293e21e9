package org.trestle.operations.floating;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.runtime.network.TestHosts.ip;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ProbeSchedulerTest {
    private static final InetSocketAddress CLIENTS = new InetSocketAddress(ip("192.0.2.11"), 5222);
    private static final InetSocketAddress COMPONENTS = new InetSocketAddress(ip("192.0.2.11"), 5223);

    private final Set<InetSocketAddress> held = new HashSet<>();
    private final Set<TcpEndpoints> reused = new HashSet<>();
    private final List<TcpEndpoints> probed = new ArrayList<>();
    private long nanos;
    private final ProbeScheduler scheduler = new ProbeScheduler(new ProbeScheduler.Prober() {
        @Override
        public boolean acquire(InetSocketAddress server) {
            return held.contains(server);
        }

        @Override
        public boolean probe(TcpEndpoints connection) {
            probed.add(connection);
            return !reused.contains(connection);
        }
    });

    private List<TcpEndpoints> lose(InetSocketAddress server, int count) {
        List<TcpEndpoints> connections = IntStream.rangeClosed(1, count)
                .mapToObj(port -> new TcpEndpoints(server, new InetSocketAddress(ip("192.0.2.200"), port)))
                .toList();
        scheduler.add("xmpp1", connections, nanos);
        return connections;
    }

    private void run(Duration time) {
        for (long end = nanos + time.toNanos(); nanos < end; nanos += ProbeScheduler.STEP.toNanos()) {
            scheduler.step(nanos);
        }
    }

    @Test
    void aConnectionIsProbedThreeTimesOnceThisHostHasItsAddress() {
        TcpEndpoints connection = lose(CLIENTS, 1).get(0);
        run(Duration.ofSeconds(30));
        assertEquals(List.of(), probed);
        held.add(CLIENTS);
        run(Duration.ofSeconds(7));
        assertEquals(Collections.nCopies(3, connection), probed);
        assertEquals(0, scheduler.size());
    }

    @Test
    void theProbesStopWhenTheAddressLeaves() {
        lose(CLIENTS, 1);
        held.add(CLIENTS);
        run(ProbeScheduler.STEP);
        held.clear();
        run(ProbeScheduler.RETENTION);
        assertEquals(1, probed.size());
        assertEquals(0, scheduler.size());
    }

    @Test
    void endpointsThatANewConnectionUsesAreLeftAlone() {
        reused.addAll(lose(CLIENTS, 1));
        held.add(CLIENTS);
        run(Duration.ofSeconds(10));
        assertEquals(1, probed.size());
    }

    @Test
    void theRateIsLimitedAndComponentsComeFirst() {
        lose(CLIENTS, 5_000);
        List<TcpEndpoints> components = lose(COMPONENTS, 2);
        held.addAll(List.of(CLIENTS, COMPONENTS));
        run(ProbeScheduler.STEP);
        assertEquals(ProbeScheduler.MAX_PROBES_PER_STEP, probed.size());
        assertEquals(components, probed.subList(0, 2));
        run(ProbeScheduler.STEP.multipliedBy(5));
        assertEquals(5_002, Set.copyOf(probed).size());
    }

    @Test
    void theLastRoundIsSlowEnoughForAHostThatLimitsItsAnswers() {
        lose(CLIENTS, 2_000);
        held.add(CLIENTS);
        run(Duration.ofSeconds(3));
        probed.clear();
        for (int second = 0; second < 10; second++) {
            int before = probed.size();
            run(Duration.ofSeconds(1));
            assertTrue(probed.size() - before < 500, "Linux before 2022 answers at least 500 per second");
        }
        assertEquals(2_000, Set.copyOf(probed).size());
    }

    @Test
    void laterLossesDisplaceEarlierOnesAtTheLimit() {
        for (int loss = 0; loss < 5; loss++) {
            lose(CLIENTS, ProbeScheduler.MAX_CONNECTIONS / 4);
        }
        assertEquals(ProbeScheduler.MAX_CONNECTIONS, scheduler.size());
    }
}
