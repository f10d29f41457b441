package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MembershipEvents;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Records all events. */
final class RecordedEvents implements MembershipEvents {
    final List<ClusterView> views = new CopyOnWriteArrayList<>();
    final Map<String, MemberDocument> announced = new ConcurrentHashMap<>();
    final Map<String, MemberFacts> facts = new ConcurrentHashMap<>();
    final Map<String, Long> announcedAtNanos = new ConcurrentHashMap<>();
    final List<String> notes = new CopyOnWriteArrayList<>();
    final List<String> reports = new CopyOnWriteArrayList<>();
    final Map<String, BackendCondition> conditions = new ConcurrentHashMap<>();
    final Map<String, DrainProgress> progress = new ConcurrentHashMap<>();
    final List<String> troubles = new CopyOnWriteArrayList<>();
    final List<String> outsiders = new CopyOnWriteArrayList<>();
    final Set<Thread> threads = ConcurrentHashMap.newKeySet();

    @Override
    public void viewChanged(ClusterView view) {
        threads.add(Thread.currentThread());
        views.add(view);
        Set<String> gone = new HashSet<>(announced.keySet());
        view.members().forEach(member -> gone.remove(member.id()));
        announced.keySet().removeAll(gone);
    }

    @Override
    public void documentChanged(Member member, MemberDocument announcement, MemberFacts proved) {
        threads.add(Thread.currentThread());
        if (views.isEmpty() || views.get(views.size() - 1).member(member.id()).isEmpty()) {
            outsiders.add(member.name());
        }
        facts.put(member.id(), proved);
        announcedAtNanos.putIfAbsent(member.id(), System.nanoTime());
        // Last, because tests wait for it.
        announced.put(member.id(), announcement);
    }

    @Override
    public void received(Member from, String topic, String content) {
        threads.add(Thread.currentThread());
        notes.add(from.name() + ": " + topic + ": " + content);
    }

    @Override
    public void reported(Member loadBalancer, List<String> problems) {
        reports.add(loadBalancer.name() + ": " + problems);
    }

    @Override
    public void conditionChanged(Member backend, BackendCondition condition) {
        conditions.put(backend.id(), condition);
    }

    @Override
    public void progressed(Member loadBalancer, DrainProgress told) {
        progress.put(loadBalancer.id(), told);
    }

    @Override
    public void problemFound(ClusterProblem problem) {
        troubles.add(problem.toString());
    }

    long suspicionsSeen() {
        return views.stream().filter(view -> !view.suspected().isEmpty()).count();
    }
}
