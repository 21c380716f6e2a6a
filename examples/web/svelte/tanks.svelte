<script lang="ts">
import { freshness, setTemperature, status, temperatures } from "../connection.ts";

let tank = $state("A");
let celsius = $state(12);
let outcome = $state("");

async function submit(event: SubmitEvent) {
  event.preventDefault();
  outcome = await setTemperature(tank, celsius);
}
</script>

<h1>Tanks</h1>
<p role="status">Server: {$status.state}</p>
<table aria-busy={!$temperatures.isReady}>
  <thead>
    <tr><th>Tank</th><th>Temperature</th><th>Set-point</th><th>Reading</th></tr>
  </thead>
  <tbody>
    {#each $temperatures.entries as { key, value, isStale, stale } (key)}
      <tr class={{ stale: isStale }}>
        <td>{key}</td>
        <td>{value.celsius.toFixed(1)} °C</td>
        <td>{value.setPoint} °C</td>
        <td>{freshness(stale)}</td>
      </tr>
    {/each}
  </tbody>
</table>
<form onsubmit={submit}>
  <label>
    Tank
    <select bind:value={tank}>
      {#each $temperatures.entries as { key } (key)}<option>{key}</option>{/each}
    </select>
  </label>
  <label>Set-point <input bind:value={celsius} type="number" step="any" required /></label>
  <button type="submit">Set</button>
  <output>{outcome}</output>
</form>
