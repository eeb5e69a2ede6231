/**
 * Finds out what became of the votes for the next layout, for a member that may have forgotten its own. Every layout that it may have
 * helped to choose had a majority, or half of the members if it removes one. So among as many others as make a majority, there is one that
 * has voted for it, and tells it, or that now promises not to.
 *
 * Others may have forgotten theirs, too. They count once everybody has answered, because then nobody knows more.
 */
import { FEATURES, type VoteReply } from "../../codec/index.js";
import type { Environment } from "../environment.js";
import type { LateAnswers } from "./late-answers.js";

const ANSWER_MS = 800;
const NOTHING = Buffer.alloc(0);

interface Recalled {
  readonly isEnough: boolean;
  readonly replies: readonly VoteReply[];
}

/**
 * Whether the answer is that of a member which goes by the layout of this version, and has forgotten its votes. It may have one vote left, and
 * only then does a refusal come with a layout.
 */
export function hasForgotten(
  reply: Pick<VoteReply, "ballot" | "isGranted" | "layout" | "version">,
  version: number,
): boolean {
  return !reply.isGranted && reply.version === version && (reply.ballot === 0 || reply.layout.length > 0);
}

/** @param slowness how many times as long as usual the answers may take, because of their length */
export function recallVotes(
  environment: Environment,
  ballot: number,
  { lateAnswers, slowness }: { readonly lateAnswers: LateAnswers; readonly slowness: number },
  done: (recalled: Recalled) => void,
): void {
  const { calls, liveness, self, timers, view } = environment;
  const { members, version } = view.layout;
  const others = members.map(({ number }) => number).filter((number) => number !== self.number);
  if (others.length === 0) return done({ isEnough: true, replies: [] });
  const replies: VoteReply[] = [];
  let isOver = false;
  const end = (isEnough: boolean): void => {
    isOver = true;
    timer.cancel();
    for (const id of asked.splice(0)) calls.cancel(id);
    done({ isEnough, replies });
  };
  const timer = timers.after(ANSWER_MS * Math.max(slowness, lateAnswers.factor), () => {
    lateAnswers.giveUp(asked);
    end(false);
  });
  const asked: number[] = [];
  let unanswered = 0;
  const answered = (reply: VoteReply | undefined): void => {
    if (isOver) return;
    // Nobody is there yet: the next attempt need not wait for the time to pass.
    if (reply === undefined) {
      if (++unanswered === others.length) end(false);
      return;
    }
    replies.push(reply);
    const granted = replies.filter(({ isGranted }) => isGranted).length;
    const forgetful = replies.filter((each) => hasForgotten(each, version)).length;
    if (2 * granted > members.length || granted + forgetful === others.length) end(true);
    // Proposers that wait for this member keep raising the ballot, so a later attempt would be outbid as well.
    else if (replies.length === others.length && replies.some((each) => each.ballot > ballot)) end(false);
  };
  for (const member of others)
    if (liveness.featuresOf(member) >= FEATURES.layouts)
      asked.push(
        calls.call(
          member,
          "vote-reply",
          (id) => ({ type: "vote-request", id, version: version + 1, ballot, layout: NOTHING }),
          answered,
        ),
      );
}
