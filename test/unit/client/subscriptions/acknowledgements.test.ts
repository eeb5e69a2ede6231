import { describe, expect, it } from "vitest";
import { Acknowledgements } from "../../../../src/client/subscriptions/acknowledgements.js";

describe("the position of a share", () => {
  it("passes a token once all that was taken before it is acknowledged, in whatever order", () => {
    const share = new Acknowledgements("start");
    const [first, second] = [share.take(20, { token: "start" }), share.take(10, { token: "t1" })];
    share.reached("t2");
    expect([share.position, share.open, share.oldestMs]).toEqual(["start", 2, 10]);
    const third = share.take(30, { token: "t2" });
    share.acknowledge(second);
    share.reached("t3");
    expect([share.position, share.oldestMs]).toEqual(["start", 20]);
    share.acknowledge(first);
    share.acknowledge(first);
    share.reached("t3");
    expect([share.position, share.open]).toEqual(["t2", 1]);
    share.acknowledge(third);
    share.reached("t4");
    expect([share.position, share.open, share.oldestMs]).toEqual(["t4", 0, undefined]);
  });

  it("is just before the first change that is not acknowledged, whenever it is asked for", () => {
    const share = new Acknowledgements("t0");
    for (const token of ["t0", "t1"]) share.acknowledge(share.take(1, { token }));
    share.take(1, { token: "t2" });
    share.reached("t3");
    expect(share.position).toBe("t2");
  });

  it("moves while nothing comes, and not to a token of a watch that is over", () => {
    const share = new Acknowledgements("");
    share.reached("t1");
    expect(share.position).toBe("t1");
    const change = share.take(1, { token: "t1" });
    share.reached("t2");
    share.beginAnew();
    const later = share.take(2, { token: undefined });
    share.reached("n1");
    share.acknowledge(change);
    share.reached("n1");
    expect(share.position).toBe("");
    share.acknowledge(later);
    share.reached("n2");
    expect(share.position).toBe("n2");
  });
});
