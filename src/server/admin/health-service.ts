/** Answers gRPC's health service: how each service is, at once and to those who watch it. */
import {
  type handleServerStreamingCall,
  type handleUnaryCall,
  type Server,
  type ServerWritableStream,
  status,
} from "@grpc/grpc-js";
import {
  type HealthCheckRequest,
  type HealthCheckResponse,
  type HealthListResponse,
  healthService,
  type ServingStatus,
  statusMessage,
} from "../../wire/index.js";

export class HealthService {
  readonly #statuses: Map<string, ServingStatus>;
  readonly #watches = new Set<ServerWritableStream<HealthCheckRequest, HealthCheckResponse>>();

  /** @param services all that it will know; none serves yet */
  constructor(services: readonly string[]) {
    this.#statuses = new Map(services.map((service) => [service, "NOT_SERVING"]));
  }

  addTo(server: Server): void {
    server.addService(healthService, { Check: this.#check, Watch: this.#watch, List: this.#list });
  }

  /** Those who watch the service are told. */
  set(service: string, status: ServingStatus): void {
    this.#statuses.set(service, status);
    for (const watch of this.#watches) if (watch.request.service === service) watch.write({ status });
  }

  readonly #check: handleUnaryCall<HealthCheckRequest, HealthCheckResponse> = ({ request }, answer) => {
    const found = this.#statuses.get(request.service);
    if (found !== undefined) answer(null, { status: found });
    else
      answer({
        code: status.NOT_FOUND,
        details: statusMessage(`there is no service ${JSON.stringify(request.service)}`),
      });
  };

  readonly #watch: handleServerStreamingCall<HealthCheckRequest, HealthCheckResponse> = (watch) => {
    this.#watches.add(watch);
    watch.once("cancelled", () => this.#watches.delete(watch));
    // As the protocol has it, a watch of a service that is not known goes on.
    watch.write({ status: this.#statuses.get(watch.request.service) ?? "SERVICE_UNKNOWN" });
  };

  readonly #list: handleUnaryCall<object, HealthListResponse> = (_call, answer) => {
    const statuses = [...this.#statuses].map(([service, status]) => [service, { status }] as const);
    answer(null, { statuses: Object.fromEntries(statuses) });
  };
}
