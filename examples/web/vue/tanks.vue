<script setup lang="ts">
import { ref } from "vue";
import { freshness, setTemperature, status, temperatures } from "../connection.ts";
import { useStore } from "./use-store.ts";

const tanks = useStore(temperatures);
const connection = useStore(status);
const tank = ref("A");
const celsius = ref(12);
const outcome = ref("");

async function submit() {
  outcome.value = await setTemperature(tank.value, celsius.value);
}
</script>

<template>
  <h1>Tanks</h1>
  <p role="status">Server: {{ connection.state }}</p>
  <table :aria-busy="!tanks.isReady">
    <thead>
      <tr><th>Tank</th><th>Temperature</th><th>Set-point</th><th>Reading</th></tr>
    </thead>
    <tbody>
      <tr v-for="{ key, value, isStale, stale } in tanks.entries" :key="key" :class="{ stale: isStale }">
        <td>{{ key }}</td>
        <td>{{ value.celsius.toFixed(1) }} °C</td>
        <td>{{ value.setPoint }} °C</td>
        <td>{{ freshness(stale) }}</td>
      </tr>
    </tbody>
  </table>
  <form @submit.prevent="submit">
    <label>
      Tank
      <select v-model="tank">
        <option v-for="{ key } in tanks.entries" :key="key">{{ key }}</option>
      </select>
    </label>
    <label>Set-point <input v-model="celsius" type="number" step="any" required /></label>
    <button type="submit">Set</button>
    <output>{{ outcome }}</output>
  </form>
</template>
