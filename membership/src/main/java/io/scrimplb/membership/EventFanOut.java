package io.scrimplb.membership;

import java.util.List;
import java.util.function.Consumer;

/** Forwards each event to several listeners in order. A failing listener does not affect the others. */
public final class EventFanOut implements MembershipEvents {
    private final List<MembershipEvents> listeners;
    private final Consumer<Runnable> runner;

    /** @param runner runs each call and logs any exception */
    public EventFanOut(List<MembershipEvents> listeners, Consumer<Runnable> runner) {
        this.listeners = listeners;
        this.runner = runner;
    }

    private void broadcast(Consumer<MembershipEvents> event) {
        listeners.forEach(listener -> runner.accept(() -> event.accept(listener)));
    }

    @Override
    public void viewChanged(ClusterView view) {
        broadcast(events -> events.viewChanged(view));
    }

    @Override
    public void documentChanged(Member member, MemberDocument announcement, MemberFacts facts) {
        broadcast(events -> events.documentChanged(member, announcement, facts));
    }

    @Override
    public void received(Member from, String topic, String content) {
        broadcast(events -> events.received(from, topic, content));
    }

    @Override
    public void reported(Member loadBalancer, List<String> problems) {
        broadcast(events -> events.reported(loadBalancer, problems));
    }

    @Override
    public void conditionChanged(Member backend, BackendCondition condition) {
        broadcast(events -> events.conditionChanged(backend, condition));
    }

    @Override
    public void progressed(Member loadBalancer, DrainProgress progress) {
        broadcast(events -> events.progressed(loadBalancer, progress));
    }

    @Override
    public void inquired(Member member, Inquiry inquiry) {
        broadcast(events -> events.inquired(member, inquiry));
    }

    @Override
    public void placed(Placement placement) {
        broadcast(events -> events.placed(placement));
    }

    @Override
    public void problemsChanged(Member member, MemberProblems problems) {
        broadcast(events -> events.problemsChanged(member, problems));
    }

    @Override
    public void problemFound(ClusterProblem problem) {
        broadcast(events -> events.problemFound(problem));
    }

    @Override
    public void notFound(ClusterProblem problem) {
        broadcast(events -> events.notFound(problem));
    }
}
