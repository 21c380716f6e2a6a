import { type SyntheticEvent, useState, useSyncExternalStore } from "react";
import { freshness, setTemperature, status, temperatures } from "../connection.ts";

export function Tanks() {
  const { entries, isReady } = useSyncExternalStore(
    temperatures.subscribe,
    temperatures.getSnapshot,
  );
  const connection = useSyncExternalStore(status.subscribe, status.getSnapshot);
  const [tank, setTank] = useState("A");
  const [celsius, setCelsius] = useState("12");
  const [outcome, setOutcome] = useState("");

  function submit(event: SyntheticEvent) {
    event.preventDefault();
    void setTemperature(tank, Number(celsius)).then(setOutcome);
  }

  return (
    <>
      <h1>Tanks</h1>
      <p role="status">Server: {connection.state}</p>
      <table aria-busy={!isReady}>
        <thead>
          <tr>
            <th>Tank</th>
            <th>Temperature</th>
            <th>Set-point</th>
            <th>Reading</th>
          </tr>
        </thead>
        <tbody>
          {entries.map(({ key, value, isStale, stale }) => (
            <tr key={key} className={isStale ? "stale" : undefined}>
              <td>{key}</td>
              <td>{value.celsius.toFixed(1)} °C</td>
              <td>{value.setPoint} °C</td>
              <td>{freshness(stale)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <form onSubmit={submit}>
        <label>
          Tank{" "}
          <select value={tank} onChange={({ target }) => setTank(target.value)}>
            {entries.map(({ key }) => (
              <option key={key}>{key}</option>
            ))}
          </select>
        </label>
        <label>
          Set-point{" "}
          <input
            type="number"
            step="any"
            required
            value={celsius}
            onChange={({ target }) => setCelsius(target.value)}
          />
        </label>
        <button type="submit">Set</button>
        <output>{outcome}</output>
      </form>
    </>
  );
}
