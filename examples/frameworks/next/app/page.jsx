'use client'

export { default } from '../../react/App.jsx'
