/**
 * Keeps retries from multiplying load (after gRPC's and Finagle's retry budgets). Every request pays in a tenth of a
 * token and a retry takes a whole one, so that in the long run at most a tenth of the load is retries; a floor by time
 * lets a quiet client retry too, and the capacity covers the burst of requests in flight when a node dies.
 *
 * A request that one node refuses and another one serves was carried out once, so it gets its tokens back. While a region lacks its
 * quorum, each partition is tried there again every few seconds, and those trials may be most of the requests of a client.
 */
interface RetryBudgetLimits {
  readonly tokensMax: number;
  readonly tokensPerRequest: number;
  readonly tokensPerSecond: number;
}

export const RETRY_BUDGET_LIMITS: RetryBudgetLimits = {
  tokensMax: 256,
  tokensPerRequest: 0.1,
  tokensPerSecond: 10,
};

export class RetryBudget {
  readonly #limits: RetryBudgetLimits;
  #tokens: number;
  #refilledAtMs: number;

  constructor(limits: RetryBudgetLimits, nowMs: number) {
    this.#limits = limits;
    this.#tokens = limits.tokensMax;
    this.#refilledAtMs = nowMs;
  }

  /** One more request, of which a tenth may be retried. */
  deposit(): void {
    this.#add(this.#limits.tokensPerRequest);
  }

  /** True, and one token less, when a retry may be made now. */
  withdraw(nowMs: number): boolean {
    const elapsedMs = Math.max(0, nowMs - this.#refilledAtMs);
    this.#refilledAtMs = nowMs;
    this.#add((elapsedMs / 1000) * this.#limits.tokensPerSecond);
    if (this.#tokens < 1) return false;
    this.#tokens -= 1;
    return true;
  }

  /** Gives back the tokens of so many retries. */
  refund(retries: number): void {
    this.#add(retries);
  }

  #add(tokens: number): void {
    this.#tokens = Math.min(this.#limits.tokensMax, this.#tokens + tokens);
  }
}

/** Levels with a budget of their own. A client uses a few; the others share one. */
const LEVELS_MAX = 32;

/**
 * A budget for each consistency level. In a region that is cut off, calls at a level that needs all regions fail again and again, and
 * would take the retries from calls that another region can serve.
 */
export class RetryBudgets {
  readonly #limits: RetryBudgetLimits;
  readonly #budgets = new Map<string | number, RetryBudget>();
  readonly #shared: RetryBudget;

  constructor(limits: RetryBudgetLimits, nowMs: number) {
    this.#limits = limits;
    this.#shared = new RetryBudget(limits, nowMs);
  }

  of(level: string | number, nowMs: number): RetryBudget {
    const known = this.#budgets.get(level);
    if (known !== undefined) return known;
    if (this.#budgets.size >= LEVELS_MAX) return this.#shared;
    const budget = new RetryBudget(this.#limits, nowMs);
    this.#budgets.set(level, budget);
    return budget;
  }
}
